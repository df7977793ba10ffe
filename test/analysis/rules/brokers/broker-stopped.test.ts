import test from 'ava';
import { scripted } from '../../../helpers/tcp-script.ts';
import { exchanges, on } from '../../../helpers/tcp-situations.ts';
import { findingsIn } from '../scene.ts';

const refusals = [1, 2, 3].flatMap((index) => on(`port=${41_000 + index}`, [`${2000 * index} > 0 SYN`, `${2000 * index + 2} < 0 RST`]));

async function codesOf(rows: readonly string[]): Promise<string[]> {
  const findings = await findingsIn(scripted([...rows, ...refusals]));
  return findings.map(({ code }) => code).filter((code) => code !== 'capture-incomplete');
}

test('a reset whose SYN the capture lacks is a refusal, not the close of a broker that stops', async (t) => {
  t.deepEqual(await codesOf(['1000 < 0 RST']), ['connection-refused']);
  t.deepEqual(await codesOf([...exchanges(3), '1000 < 0 RST']), ['broker-stopped']);
});
