import test from 'ava';
import { MAX_TLS_KEY_TRIALS } from '../../../src/limits.ts';
import { amongOthers, captureOfOld, EXCHANGES, recordOldConnection } from '../../helpers/old-tls.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

test('the extended search ends at an eighth of MAX_TLS_KEY_TRIALS and says so, while the basic search goes on', async (t) => {
  t.timeout(600_000);
  const [unknown, known] = [await recordOldConnection(10), await recordOldConnection(10)];
  // 64 connections in the key log, two sides, 256 KeyUpdates.
  const most = MAX_TLS_KEY_TRIALS / 8 / (64 * 2 * 256);
  const capture = captureOfOld([...Array.from({ length: most + 1 }, () => ({ sent: unknown.sent.slice(0, 1) })), known]);
  const keyLog = scratchFile(t, 'a.keys', amongOthers(known.keyLog, 63));
  const { stdout, stderr } = await runCli(['--keylog', keyLog, scratchFile(t, 'a.pcapng', capture)]);
  t.is(stdout.trim().split('\n').length, EXCHANGES);
  t.regex(stderr, /The search for secrets reached its limit/);
});
