import test from 'ava';
import { MAX_KNOWN_BROKERS, MAX_UNREAD_CONNECTIONS, UNDECIDED_BYTES_IN_ALL } from '../../../src/limits.ts';
import { client, describeConfigsRequest, describeConfigsResponse, play, server } from '../../helpers/kafka-script.ts';
import { type Link, type LongCapture, longCapture } from '../../helpers/long-capture.ts';
import { hex } from '../../helpers/packets.ts';
import { unreadOf } from '../../helpers/read-all.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';

const noise = (count: number) => Buffer.alloc(count, 0xee);
const exchange = (link: Link) => link.send(0, describeConfigsRequest(1, 'orders')).send(1, describeConfigsResponse(1, 'orders'));
const kafka = (capture: LongCapture) => exchange(capture.link().open()).close();
const joined = (requestBytes: number, responseBytes: number) => (capture: LongCapture) =>
  capture.link().send(0, noise(requestBytes)).send(1, noise(responseBytes)).close();
const unreadable = joined(20_000, 100);

function otherBroker(capture: LongCapture, port: number): void {
  const link = capture.link();
  link.routes[0][1] = { address: 1, port };
  link.routes[1][0] = { address: 1, port };
  exchange(link.open()).close();
}

type Part = (capture: LongCapture, index: number) => unknown;

function captureOf(parts: readonly Part[]): Uint8Array {
  return longCapture((capture) => {
    for (const [index, write] of parts.entries()) write(capture, index);
  });
}

const cases: readonly (readonly [title: string, parts: readonly Part[], unread: string[]])[] = [
  ['to a known broker', [kafka, unreadable], ['undecodable 20100']],
  ['to a broker that is known only later', [unreadable, kafka], ['undecodable 20100']],
  ['to a broker that never responds', [kafka, joined(20_000, 0)], ['undecodable 20000']],
  ['to another server', [otherBroker, unreadable], ['other-protocol 20100']],
  ['with the end of a response', [kafka, joined(0, 500_000)], ['capture-edge 500000']],
  ['with the end of a request, and its response', [kafka, joined(900, 100)], ['capture-edge 1000']],
  ['to a broker beyond MAX_KNOWN_BROKERS', [...Array(MAX_KNOWN_BROKERS).fill(otherBroker), kafka, unreadable], ['other-protocol 20100']],
  [
    'beyond MAX_UNREAD_CONNECTIONS',
    [...Array(MAX_UNREAD_CONNECTIONS + 1).fill(unreadable), kafka],
    ['other-protocol 20100', `undecodable ${MAX_UNREAD_CONNECTIONS * 20_100}`],
  ],
];

for (const [title, parts, expected] of cases) {
  test(`a connection without a request ${title} is unread as ${expected[0]}`, async (t) => {
    const unread = (await unreadOf(captureOf(parts))).map(({ reason, bytes }) => `${reason} ${bytes}`);
    t.deepEqual(unread, expected);
  });
}

test('a connection to a known broker is searched beyond UNDECIDED_BYTES_IN_ALL', async (t) => {
  const half = noise(UNDECIDED_BYTES_IN_ALL / 2);
  const unread = await unreadOf(captureOf([kafka, (capture) => exchange(capture.link().send(0, half).send(1, half).send(0, noise(9)))]));
  t.like(unread, [{ diagnostic: 'frames-skipped', bytes: UNDECIDED_BYTES_IN_ALL + 9 }]);
});

test('many bytes before a first request without a client id are not put down to the start of the capture', async (t) => {
  const unread = (clientId: string) =>
    unreadOf(
      longCapture((capture) =>
        capture
          .link()
          .send(0, noise(100_000))
          .send(0, describeConfigsRequest(1, 'a', clientId)),
      ),
    );
  t.like(await unread(''), [{ reason: 'undecodable', bytes: 100_000 }]);
  t.like(await unread('app'), [{ reason: 'capture-edge', bytes: 100_000 }]);
});

test('every command that reads a whole capture says that a connection to a broker could not be read', async (t) => {
  const file = scratchFile(t, 'unreadable-connection.pcapng', captureOf([kafka, unreadable]));
  for (const command of [
    [],
    ['summary'],
    ['traffic'],
    ['trace'],
    ['timeline'],
    ['describe', 'topic', 'orders'],
    ['diff', file],
    ['show', '9'],
  ]) {
    const { stdout, stderr } = await runCli([...command, file]);
    t.regex(stdout + stderr, /no request was found/, command[0] ?? 'dissect');
    t.notRegex(stdout, /without Kafka data/);
  }
  t.regex((await runCli(['--api', 'Vote', file])).stderr, /No Vote in what could be read/);
});

const recordData = {
  'an HTTP request': Buffer.from('GET / HTTP/1.1\r\nHost: example.com\r\n\r\n'),
  'an SSH greeting': Buffer.from('SSH-2.0-OpenSSH_9.6\r\n'),
  'a ZooKeeper command': Buffer.from('stat'),
  'a ZooKeeper ping': hex('00000008 fffffffe 0000000b'),
  'a TLS record followed by other bytes': hex('170303 0002 0000 eeeeeeeeeeee'),
  'a number like a TLS header': hex('14030000 10000000'),
};

for (const [title, bytes] of Object.entries(recordData)) {
  test(`${title} in the middle of a stream doesn't end the search for a request`, (t) => {
    const { exchanges, notKafka } = play([client(bytes), client(describeConfigsRequest(1, 'a')), server(describeConfigsResponse(1, 'a'))], {
      opener: null,
    });
    t.deepEqual([exchanges, notKafka], [['1 complete 2-2/3-3'], []]);
  });
}
