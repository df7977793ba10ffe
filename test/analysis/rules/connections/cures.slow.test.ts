import test from 'ava';
import type { FindingRow } from '../../../../src/contract/rows.ts';
import { readPackets } from '../../../helpers/dissect-packets.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { findingsIn } from '../scene.ts';

const cure = (name: string) => `test/data/cures/${name}.pcap.gz`;

/** The packets from `start` to `end`, in seconds since the first one. A packet without content ends the copy `silence` seconds later. */
async function excerpt(file: string, { start = 0, end = Number.POSITIVE_INFINITY, silence = 0 }): Promise<Uint8Array> {
  const packets = (await readPackets(file)).map((each) => ({ ...each, bytes: each.bytes.subarray(each.start, each.end) }));
  const [first] = packets;
  if (first === undefined) throw new Error(`${file} is empty`);

  const kept = packets.filter(({ seconds }) => seconds >= first.seconds + start && seconds < first.seconds + end);
  const ending = { ...first, seconds: first.seconds + end + silence, nanos: 0, bytes: new Uint8Array(first.bytes.length) };
  return pcapFile(Number.isFinite(end) ? [...kept, ending] : kept, { linkType: first.linkType });
}

async function problemsIn(capture: string | Uint8Array): Promise<FindingRow[]> {
  return (await findingsIn(capture)).filter(({ severity }) => severity === 'problem');
}

async function marksIn(capture: string | Uint8Array) {
  return (await problemsIn(capture)).map(({ code, isOngoing = false, hasEnded = false }) => ({ code, isOngoing, hasEnded }));
}

for (const [name, code, secondsDuringFault] of [
  ['login-ran-out', 'login-ran-out', [33, 36]],
  ['login-wanted', 'login-wanted', [10, 20, 35]],
  ['tls-refused', 'tls-refused', [10, 20, 35]],
  ['tls-refused-encrypted-alert', 'tls-refused', [15, 22, 31]],
  ['version-refused', 'version-refused', [10, 20, 35]],
] as const) {
  test(`${name} has ended after its cure`, async (t) => {
    t.deepEqual(await marksIn(cure(name)), [{ code, isOngoing: false, hasEnded: true }]);
  });

  test(`${name} has ended in a capture that begins during the fault`, async (t) => {
    t.deepEqual(await marksIn(await excerpt(cure(name), { start: 4 })), [{ code, isOngoing: false, hasEnded: true }]);
  });

  for (const end of secondsDuringFault) {
    test(`${name} is ongoing after ${end} s, and ten silent minutes do not end it`, async (t) => {
      t.deepEqual(await marksIn(await excerpt(cure(name), { end })), [{ code, isOngoing: true, hasEnded: false }]);
      t.deepEqual(await marksIn(await excerpt(cure(name), { end, silence: 600 })), [{ code, isOngoing: false, hasEnded: false }]);
    });
  }
}

test('login-ran-out has not ended while the new session is younger than those that expired', async (t) => {
  t.like(await marksIn(await excerpt(cure('login-ran-out'), { end: 45 })), [{ code: 'login-ran-out', hasEnded: false }]);
});

for (const [file, code, cause] of [
  [cure('login-ran-out'), 'login-ran-out', /had not re-authenticated\. That is inferred for 1 connection whose login was not captured/],
  ['test/data/findings/sasl-session-expires-old-client.pcap.gz', 'closed-unanswered', /Probably the SASL sessions had expired/],
] as const)
  test(`${code} names the expired session, although one connection began before the capture`, async (t) => {
    const [problem, ...others] = await problemsIn(await excerpt(file, { start: 3 }));

    t.like(problem, { code, count: 3 });
    t.regex(problem?.text ?? '', cause);
    t.deepEqual(others, []);
  });
