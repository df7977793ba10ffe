import test from 'ava';
import { unanswered } from '../../helpers/cluster-lab.ts';
import { captureOf, describeAll, frame, type Raw, type ScriptedConnection } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const request = (at: number, correlationId: number) => ({ ...unanswered(describeAll(at, 'topic:orders')), correlationId });

function response(at: number, correlationId: number, topic = 'orders'): Raw {
  return { at, from: 'server', bytes: frame(32, 4, 'response', { correlationId }, describeAll(at, `topic:${topic}`).response ?? {}) };
}

const firstExchange = [request(1, 1), response(2, 1)];
const lostBytes = (at: number, from: Raw['from']): Raw => ({ at, from, bytes: response(at, 0).bytes, isMissing: true });
const tooShortRequest: Raw = { at: 2.5, from: 'client', bytes: Uint8Array.of(0, 0, 0, 2, 0, 18) };

const cases: readonly (readonly [string, ScriptedConnection, expected: readonly string[]])[] = [
  ['an id that no request had', { script: [...firstExchange, request(3, 2), response(4, 3)] }, ['3 for 2']],
  ['id 0 for each pipelined request', { script: [request(1, 1), request(2, 2), response(3, 0), response(4, 0)] }, ['0 for 1', '0 for 2']],
  ['the previous id, with other content', { script: [...firstExchange, request(3, 2), response(4, 1, 'other-topic')] }, ['1 for 2']],
  [
    'two wrong ids around a correct one',
    { script: [request(1, 1), response(2, 9), request(3, 2), response(4, 2), request(5, 3), response(6, 8)] },
    ['9 for 1', '8 for 3'],
  ],
  ['a duplicate of the previous response', { script: [...firstExchange, request(3, 2), response(4, 1)] }, []],
  ['a duplicate of an older response', { script: [...firstExchange, request(3, 2), response(4, 2), request(5, 3), response(6, 1)] }, []],
  ['an additional response before the correct one', { script: [request(1, 1), response(2, 9), response(3, 1)] }, []],
  ['a connection without its start', { handshake: false, script: [...firstExchange, request(3, 2), response(4, 9)] }, []],
  ['a lost request', { script: [...firstExchange, lostBytes(2.5, 'client'), request(3, 3), response(4, 2)] }, []],
  ['a lost response', { script: [...firstExchange, request(3, 2), lostBytes(3.5, 'server'), response(4, 9)] }, []],
  ['a request whose id is unknown', { script: [...firstExchange, tooShortRequest, request(3, 2), response(4, 9)] }, []],
  ['a frame that never ends', { script: [request(1, 1), { ...response(2, 9), bytes: response(2, 9).bytes.subarray(0, 12) }] }, []],
];

for (const [name, connection, expected] of cases) {
  test(`${expected.length > 0 ? 'finds' : 'claims no'} wrong correlation id: ${name}`, async (t) => {
    const { stdout } = await runCli(['-f', 'line', scratchFile(t, 'ids.pcap', captureOf(connection))]);
    const found = Array.from(stdout.matchAll(/correlation id (\d+) instead of (\d+)/g), ([, sent, due]) => `${sent} for ${due}`);

    t.regex(stdout, /topic orders/);
    t.deepEqual(found, [...expected]);
  });
}

for (const view of [
  ['-f', 'line'],
  ['-f', 'table'],
  ['-f', 'tree'],
  ['trace', '-f', 'table'],
  ['summary', '-f', 'table'],
]) {
  test(`${view.join(' ')} names a wrong correlation id, and doesn't blame the server's load`, async (t) => {
    const { stdout } = await runCli([...view, 'test/data/malformed/wrong-id.pcap.gz']);

    t.regex(stdout.replaceAll(/\s+/g, ' '), /correlation id 4 instead of 3/);
    t.notRegex(stdout, /no response( from|:)|disks/);
  });
}
