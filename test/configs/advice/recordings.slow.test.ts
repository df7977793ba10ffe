import test from 'ava';
import { findingsIn } from '../../analysis/rules/scene.ts';
import { outputOf, printed } from '../simulation/output.ts';
import { commandsIn } from './follow-advice.ts';

const recording = (name: string) => `test/data/outcomes/${name}.pcap.gz`;
const cutsIn = async (file: string) => (await findingsIn(file)).filter(({ code }) => code === 'retention-cut');

const DEFAULT = '--entity-type brokers --entity-default';
const RESTORE_DEFAULT = [`${DEFAULT} --add-config log.retention.ms=345600000`, `${DEFAULT} --delete-config log.retention.ms`];

/** For the first cut in each recording: the resource of its row, its outcome, and the commands of its advice. */
const CASES: readonly (readonly [name: string, resource: string, outcome: RegExp, commands: readonly string[]])[] = [
  ['cut-further', 'TOPIC bookings', /retention\.ms was 1000 /, ['--topic bookings --add-config retention.ms=1209600000']],
  [
    'cut-moves-to-another-broker',
    'BROKER 3',
    /still 3600000 \(1 hour\) for broker 3; back at 345600000 \(4 days\) for broker 1\./,
    ['--broker 3 --add-config log.retention.ms=345600000', '--broker 3 --delete-config log.retention.ms'],
  ],
  ['default-cut-and-unseen-raise', 'BROKER ', /log\.retention\.ms was 1209600000 /, []],
  ['default-cut-twice', 'BROKER ', /log\.retention\.ms was 3600000 /, RESTORE_DEFAULT],
  ['one-broker-rescued', 'BROKER ', /last value: 3600000 /, RESTORE_DEFAULT],
  ['one-topic-rescued', 'BROKER ', /last value: 3600000 /, RESTORE_DEFAULT],
  [
    'one-topic-forgotten',
    'TOPIC emails',
    /still 1000 \(1 s\) for topic "emails"; back at 345600000 \(4 days\) for topic "searches"\./,
    ['--topic emails --add-config retention.ms=345600000', '--topic emails --delete-config retention.ms'],
  ],
  ['purge-ends-on-a-cut-default', 'TOPIC searches', /retention\.ms was 3600000 \(1 hour\), inherited/, RESTORE_DEFAULT],
  [
    'stale-to-the-end',
    'TOPIC bookings',
    /3600000 \(1 hour\) on brokers 1 and 2; 1209600000 \(14 days\) on broker 3\./,
    ['--topic bookings --add-config retention.ms=1209600000'],
  ],
];

for (const [name, resource, outcome, commands] of CASES) {
  test.serial(`the cut in the recording ${name} has its true outcome, and the commands that cure it`, async (t) => {
    const [cut] = await cutsIn(recording(name));

    t.is(`${cut?.resourceTypeName} ${cut?.resourceName}`, resource);
    t.regex(cut?.text ?? '', outcome);
    t.notRegex(cut?.title ?? '', /undone/);
    t.deepEqual(commandsIn(cut), commands);
  });
}

for (const [name, disagrees] of [
  ['purge-twice', false],
  ['default-cut-twice', false],
  ['stale-to-the-end', true],
] as const) {
  test.serial(`brokers ${disagrees ? 'disagree' : 'agree'} in the recording ${name}`, async (t) => {
    const codes = (await findingsIn(recording(name))).map(({ code }) => code);

    t.is(codes.includes('brokers-disagree'), disagrees);
    t.is((await printed(['timeline', '-f', 'ndjson', recording(name)])).includes('"isDisputed":true'), disagrees);
  });
}

test.serial('a cut that only the first response of one broker shows is a problem with a doubt', async (t) => {
  const [cut] = await cutsIn(recording('stale-after-a-raise'));

  t.is(cut?.severity, 'problem');
  t.regex(cut?.cause ?? '', /Only broker 3 .* stale and then caught up/);
});

test.serial('each of two clusters without Metadata gets its own old value and its own server', async (t) => {
  const cuts = await cutsIn('test/data/servers/two-clusters-without-metadata.pcap.gz');

  t.deepEqual(
    cuts.map(({ advice }) => /--bootstrap-server (\S+) .* retention\.ms=(\d+)/.exec(advice ?? '')?.slice(1)),
    [
      ['127.17.0.5:17092', '259200000'],
      ['127.17.0.1:17092', '2592000000'],
    ],
  );
});

test.serial("an unseen change of a broker's value has a row, to which the rows of its topics point", async (t) => {
  const { history } = await outputOf(recording('cut-moves-to-another-broker'));
  const ofBrokers = history.filter(({ resourceTypeName }) => resourceTypeName === 'BROKER');
  const ofTopic = history.filter(({ resourceName }) => resourceName === 'emails');

  t.deepEqual(
    ofBrokers.map(({ resourceName, to }) => [resourceName, to.value, to.isDefault]),
    [
      ['1', '3600000', false],
      ['1', '345600000', false],
      ['3', '3600000', false],
    ],
  );
  t.deepEqual(
    ofTopic.map(({ inheritedFrom }) => [inheritedFrom?.resourceName, inheritedFrom?.notAfter]),
    ofBrokers.map(({ resourceName, notAfter }) => [resourceName, notAfter]),
  );
});

test.serial('timeline and describe show an unseen change of the default once, with the topics that inherit it', async (t) => {
  const file = recording('one-broker-rescued');
  const terminal = { columns: 200, rows: 100 };

  t.regex(await printed(['timeline', '--no-color', file], terminal), /1 write, 1 change without a captured write/);
  t.regex(await printed(['describe', 'topic', 'emails', '--no-color', file], terminal), /to 3600000\s\(1\shour\), because it is inherited/);
});
