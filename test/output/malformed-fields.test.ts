import test from 'ava';
import { captureOf, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const SUBSCRIPTION = 'test/data/malformed/subscription.pcap.gz';
const BATCH_LENGTH = 'test/data/malformed/batch-length.pcap.gz';

test('the tree says where a malformed subscription ends, in the request and in the response to the leader', async (t) => {
  const { stdout } = await runCli(['--api', 'JoinGroup', '--client-id', 'console-consumer', '-f', 'tree', SUBSCRIPTION]);
  const problems = stdout.match(/malformed subscription.*/g);

  t.deepEqual(problems, ['malformed subscription: decoding as version 1 stopped in ownedPartitions']);
});

test('lines mark only the exchanges that have a malformed subscription', async (t) => {
  const { stdout } = await runCli(['--api', 'JoinGroup', '-f', 'line', SUBSCRIPTION]);
  const sides = stdout
    .trimEnd()
    .split('\n')
    .map((line) => /malformed subscription in the (\w+)/.exec(line)?.[1] ?? null);

  t.deepEqual(sides, [null, null, 'response', 'request', 'request']);
});

function syncGroup(version: number, protocolType: string, assignment: string): ScriptedExchange {
  const request = {
    groupId: 'g',
    generationId: 1,
    memberId: 'm',
    groupInstanceId: null,
    protocolType,
    protocolName: 'range',
    assignments: [],
  };
  return {
    api: 14,
    version,
    at: 1,
    request,
    response: {
      throttleTimeMs: 0,
      errorCode: 0,
      protocolType,
      protocolName: 'range',
      assignment: Buffer.from(assignment, 'hex').toString('base64'),
    },
  };
}

const WITHOUT_USER_DATA = '0000000000010001740000000100000000';
const assignments = [
  ['is cut short', syncGroup(5, 'consumer', WITHOUT_USER_DATA), 'malformed assignment: decoding as version 0 stopped in userData'],
  ['has a negative version', syncGroup(5, 'consumer', 'ffff00000000ffffffff'), 'malformed assignment: its version is negative'],
  [
    'is cut short, in a message that names no protocol',
    syncGroup(3, 'consumer', WITHOUT_USER_DATA),
    'malformed assignment, if this is a group of consumers: decoding as version 0 stopped in userData',
  ],
  ['belongs to Connect', syncGroup(5, 'connect', WITHOUT_USER_DATA), null],
  ['is empty', syncGroup(5, 'consumer', ''), null],
  ['has bytes after its end', syncGroup(5, 'consumer', `${WITHOUT_USER_DATA}ffffffff00`), null],
] as const;

for (const [name, exchange, expected] of assignments) {
  test(`the tree ${expected === null ? 'accepts' : 'marks'} an assignment that ${name}`, async (t) => {
    const path = scratchFile(t, 'sync.pcap', captureOf({ script: [exchange] }));
    const { stdout } = await runCli(['--api', 'SyncGroup', '-f', 'tree', path]);

    t.regex(stdout, /Assignment bytes/);
    t.is(/malformed.*/.exec(stdout)?.[0] ?? null, expected);
  });
}

const batchLengthViews = [
  [['--api', 'Produce', '-f', 'tree'], /cut off after 84 bytes, so a BatchLength is probably wrong/],
  [['--api', 'Produce', '-f', 'line'], /a batch with a wrong length/],
  [['--api', 'Produce', '-f', 'ndjson'], /"partialBatchBytes":84,"recordsError":"a batch is cut off/],
  [['summary', '-f', 'table'], /Cause: .*BatchLength is wrong/],
] as const;

for (const [view, expected] of batchLengthViews) {
  test(`${view.join(' ')} names the wrong length of a produced batch`, async (t) => {
    const { stdout } = await runCli([...view, BATCH_LENGTH]);

    t.regex(stdout, expected);
    t.notRegex(stdout, /fetch size|compacted/);
  });
}
