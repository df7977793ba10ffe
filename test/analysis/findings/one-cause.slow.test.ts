import test from 'ava';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { connectionOnPort, endTxn, initProducerId, range } from '../../helpers/group-lab.ts';
import type { ScriptedConnection, ScriptedExchange } from '../../helpers/lab.ts';
import { type Captures, findingsIn } from '../rules/scene.ts';
import { CONCURRENT, commit, FENCED, INVALID_STATE, init, job, OLD_EPOCH, write } from '../transaction-lab.ts';

/** Each finding as `level code`, or as `code < code of its cause`. */
async function outline(capture: Captures): Promise<string[]> {
  const rows = (await findingsIn(capture)).filter(({ code }) => code !== 'connection-churn');
  const codes = new Map(rows.map(({ id, code }) => [id, code]));
  return rows.map(({ severity, code, causedBy, isPossibleProblem }) =>
    causedBy ? `${code} < ${codes.get(causedBy)}` : `${isPossibleProblem ? 'possible' : severity} ${code}`,
  );
}

const recording = (name: string) => `test/data/causes/${name}.pcap.gz`;
const FENCING_ERROR = 'request-refused < clients-fenced';
const TIMEOUT_ERROR = 'request-refused < transaction-timed-out';

for (const [name, expected] of Object.entries({
  'commits-refused': ['problem request-refused', 'consumer-stopped < request-refused'],
  'fenced-split': ['problem clients-fenced', FENCING_ERROR],
  handover: ['notice clients-fenced', FENCING_ERROR],
  'handover-static': ['notice clients-fenced', FENCING_ERROR],
  'timeout-split': ['problem transaction-timed-out', TIMEOUT_ERROR, TIMEOUT_ERROR],
})) {
  test(`the recording ${name} has one cause: ${expected[0]}`, async (t) => {
    t.deepEqual(await outline(recording(name)), expected);
  });
}

test('refusals count as fencings while the new instance still waits for its producer id', async (t) => {
  const [fenced, refused] = await findingsIn(recording('fenced-split'));
  t.deepEqual([fenced?.count, refused?.count], [29, 29]);
});

test('a replacement is told as one, and not as a shared id', async (t) => {
  const [replacement] = await findingsIn(recording('handover'));
  t.is(replacement?.title, 'A new instance of client "release" took over transactional.id "release"');
  t.regex(replacement?.text ?? '', /then used the id for 112 s without being fenced/);
});

const timeoutFrom = (at: number) => job(init(at), write(at + 1, { baseOffset: 0 }), commit(at + 25, { errorCode: INVALID_STATE }));
const refusedAtStart = (clientId: string, errorCode: number, port = 1) => ({
  ...connectionOnPort(clientId, port, commit(0, { errorCode })),
  handshake: false,
});

for (const [about, capture, isSymptom] of [
  ['the same client and code', [refusedAtStart('job', INVALID_STATE), timeoutFrom(20)], true],
  ['another client', [refusedAtStart('other', INVALID_STATE), timeoutFrom(20)], false],
  ['another client too', [refusedAtStart('job', INVALID_STATE), refusedAtStart('other', INVALID_STATE, 2), timeoutFrom(20)], false],
  ['another code', [refusedAtStart('job', errorCodeOf('INVALID_REQUEST')), timeoutFrom(20)], false],
  ['a much earlier time', [refusedAtStart('job', INVALID_STATE), timeoutFrom(600)], false],
] as const) {
  test(`an earlier error with ${about} is ${isSymptom ? 'a' : 'no'} symptom of a timeout`, async (t) => {
    const findings = await outline(capture);
    t.true(findings.includes('problem transaction-timed-out'));
    t.is(findings.includes('problem request-refused'), !isSymptom);
  });
}

const instance = (clientId: string, host: number, ...script: (ScriptedExchange | ScriptedExchange[])[]): ScriptedConnection => ({
  ...connectionOnPort(clientId, host, ...script),
  client: `10.0.1.${host}:40000`,
});
const start = (at: number) => initProducerId(at, 'pay');
const fenced = (at: number) => endTxn(at, 'pay', FENCED);
const commits = (from: number, to: number) => range((to - from) / 5).map((index) => commit(from + 5 * index + 1, { producerEpoch: 5 }));
const oldInstance = instance('pay-1', 1, start(0), fenced(31));
const newInstance = instance('pay-2', 2, start(30), commits(30, 130));
const writes = range(30).map((at) => write(at + 0.5, { baseOffset: 3 * at }));
const waitsForAbort = [init(30, CONCURRENT), start(32), ...commits(35, 130)];

for (const [about, capture, level] of [
  ['one replacement', [oldInstance, newInstance], 'notice'],
  ['a refusal before the new instance has its epoch', [oldInstance, instance('pay-2', 2, waitsForAbort)], 'notice'],
  [
    'an old instance whose last write is refused',
    [instance('pay-1', 1, start(0), writes, write(30.5, { baseOffset: 90, errorCode: OLD_EPOCH }), fenced(31)), newInstance],
    'notice',
  ],
  [
    'two deployments an hour apart',
    [oldInstance, instance('pay-2', 2, start(30), fenced(3601)), instance('pay-3', 3, start(3600), commits(3600, 3700))],
    'notice',
  ],
  ['a takeover just before the end', [oldInstance, instance('pay-2', 2, start(30), commits(30, 45))], 'possible'],
  ['a takeover by another application', [oldInstance, instance('refunds', 2, start(30), commits(30, 130))], 'possible'],
  ['an old instance that keeps trying', [instance('pay-1', 1, start(0), [31, 41, 51].map(fenced)), newInstance], 'problem'],
  [
    'an old instance that takes the id back',
    [instance('pay-1', 1, start(0), fenced(31), start(50), commits(50, 130)), instance('pay-2', 2, start(30))],
    'problem',
  ],
  [
    'restarts under new names',
    [oldInstance, instance('pay-2', 2, start(30), fenced(121)), instance('pay-3', 3, start(120), commits(120, 220))],
    'problem',
  ],
] as const) {
  test(`the fencing in ${about} has the level ${level}`, async (t) => {
    const causes = (await outline(capture)).filter((line) => !line.includes('<'));
    t.deepEqual([...new Set(causes)], [`${level} clients-fenced`]);
  });
}
