import test from 'ava';
import { alter, captureOf, describeConfigs, metadata, type ScriptedConnection } from '../../helpers/lab.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const read = (at: number, value: string, source = 1) => describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value, source }]);
const set = (at: number, value: string) => alter(at, 'topic:orders', [['retention.ms', 0, value]]);
const twoBrokers = (one: string, other: string): ScriptedConnection[] => [
  {
    script: [
      metadata(
        0,
        [1, 2].map((id) => [id, `10.0.0.${id}`, 9092]),
      ),
      read(1, one, 4),
    ],
  },
  { client: '10.0.0.9:2', server: '10.0.0.2:9092', script: [read(2, other, 4)] },
];
const DIFF = ['diff', '--left', '@+1s', '--right', '@+9s'];
const DIFF_OF_SERVERS = ['diff', '--left', 'server:10.0.0.1:9092', '--right', 'server:10.0.0.2:9092'];
const changeAtSecondServer = (clusterOfSecond: string): ScriptedConnection[] => [
  { script: [metadata(0, [[1, '10.0.0.1', 9092]], 'cluster-a'), read(1, '1')] },
  {
    client: '10.0.0.9:2',
    server: '10.0.0.2:9092',
    script: [metadata(0, [[2, '10.0.0.2', 9092]], clusterOfSecond), set(5, '2'), read(9, '2')],
  },
];

const cases: readonly (readonly [
  title: string,
  command: readonly string[],
  capture: readonly ScriptedConnection[] | string,
  expected: RegExp,
])[] = [
  ['no packets', ['timeline'], [], /^Cannot tell.*no packets/s],
  ['only TLS', ['timeline'], 'captures/kafka4.1-java-tls1.3-client-certificate.pcap', /^Cannot tell.*Not decrypted/s],
  ['only TLS', DIFF, 'captures/kafka4.1-java-tls1.3-client-certificate.pcap', /^Cannot tell.*Not decrypted/s],
  ['a key that nobody read', ['timeline', '--key', 'segment.ms'], [{ script: [read(1, '1')] }], /^Nothing matches --key segment.ms/],
  [
    'an alteration without a response',
    ['timeline'],
    [{ script: [{ ...set(1, '1'), response: null }] }],
    /^Cannot tell.*may have taken effect/s,
  ],
  ['configs that stayed', ['timeline'], [{ script: [read(1, '1'), read(2, '1')] }], /^No change found/],
  [
    'a write that changes nothing',
    ['timeline'],
    [{ script: [read(1, '1'), set(2, '1')] }],
    /^No change found.*set retention\.ms=1 · that left this key unchanged · tool · packet 6/s,
  ],
  [
    'a write that changes nothing',
    ['summary', '--rows', 'alteration'],
    [{ script: [read(1, '1'), set(2, '1')] }],
    /changed nothing: retention/,
  ],
  [
    'who changed a config, with the principal',
    ['timeline', '--key', 'retention.ms'],
    'captures/incident-orders-retention.pcap.gz',
    /deleted the override · terraform-provider \(User:ops\) · packet 6358/,
  ],
  ['brokers that agree', ['timeline', '--key', '*'], twoBrokers('1', '1'), /^Filter.*\nUnchanged.*\n +retention.ms +1 +topic orders\n$/],
  [
    'brokers that disagree',
    ['timeline', '--key', '*'],
    twoBrokers('1', '2'),
    /topic orders +retention.ms +broker 1 +1 .*\n.*topic orders +retention.ms +broker 2 +2 /,
  ],
  ['configs that stayed', DIFF, [{ script: [read(0, '1'), read(5, '1')] }], /^No differences\.\n$/],
  ['a change that was not read back', DIFF, [{ script: [read(0, '1'), set(5, '2')] }], /^Cannot tell.*altered and not read again: 1/s],
  ['a server that was asked before a change at another', DIFF_OF_SERVERS, changeAtSecondServer('cluster-a'), /not read again: 1/],
  ['a change in the cluster of the other server', DIFF_OF_SERVERS, changeAtSecondServer('cluster-b'), /^(?!.*not read again).*1 +2/s],
  ['servers whose files differ', DIFF_OF_SERVERS, twoBrokers('1', '2'), /^(?!.*not read again).*1 +2/s],
  [
    'an override read back at another broker',
    DIFF,
    [{ script: [read(0, '1')] }, { client: '10.0.0.9:2', server: '10.0.0.2:9092', script: [read(5, '2')] }],
    /retention.ms +1 +2/,
  ],
];

for (const [title, command, capture, expected] of cases) {
  test(`${command[0]}: ${title}`, async (t) => {
    const path = typeof capture === 'string' ? capture : scratchFile(t, 'lab.pcap', captureOf(...capture));
    t.regex((await runCli([...command, '-f', 'table', path])).stdout, expected);
  });
}
