import test from 'ava';
import { diff, summary, timeline } from '../../src/library/analyses.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { spawnCli } from '../helpers/run-cli.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';

const EXCHANGES = 3;
const conversation = (client: string, server: string) =>
  tcpConversation({
    client: { address: client, port: 51234 },
    server: { address: server, port: 9092 },
    messages: sampleMessages(EXCHANGES),
  });
const before = conversation('192.0.2.1', '192.0.2.2');

const translations = {
  "the server's address": [conversation('192.0.2.1', '192.0.2.12'), '192.0.2.2:9092 and 192.0.2.12:9092 are one server'],
  "the client's address": [conversation('192.0.2.11', '192.0.2.2'), '192.0.2.1:51234 and 192.0.2.11:51234 are one client'],
  'both addresses': [
    conversation('192.0.2.11', '192.0.2.12'),
    '192.0.2.1:51234 and 192.0.2.11:51234 are one client, 192.0.2.2:9092 and 192.0.2.12:9092 are one server',
  ],
} as const;

for (const [what, [after, addresses]] of Object.entries(translations)) {
  const capture = pcapFile(before.flatMap((packet, index) => [packet, after[index] as Uint8Array]));

  test(`where ${what} is translated in the capture, exchanges are printed once, and said to be there twice`, async (t) => {
    const { stdout, stderr } = await spawnCli(['-f', 'ndjson', '-'], { input: capture });
    t.is(stdout.trimEnd().split('\n').length, EXCHANGES);
    t.true(stderr.includes(`${EXCHANGES} exchanges are there twice, before and after address translation (NAT): ${addresses}`), stderr);
  });

  test(`where ${what} is translated in the capture, summary and timeline count each exchange once`, async (t) => {
    const path = scratchFile(t, 'translated.pcap', capture);
    const counted = async (filter = {}) => {
      const rows = await summary(path, { filter });
      const api = rows.find((row) => row.type === 'api');
      const whole = rows.find((row) => row.type === 'capture');
      return [whole?.exchanges.complete, api?.requests];
    };
    t.deepEqual(await counted(), [EXCHANGES, EXCHANGES]);
    t.deepEqual(await counted({ clientId: '*' }), [EXCHANGES, EXCHANGES]);
    for (const client of ['192.0.2.1', '192.0.2.11', '192.0.2.0/24']) {
      const isThere = client !== '192.0.2.11' || what !== "the server's address";
      t.deepEqual(await counted({ client }), isThere ? [EXCHANGES, EXCHANGES] : [0, undefined], client);
    }
    const values = (await timeline(path, { filter: { key: '*' } })).filter((row) => row.type === 'value');
    t.deepEqual(
      values.map(({ observations }) => observations),
      [EXCHANGES],
    );
  });
}

test('a connection that began before the capture counts once, too', async (t) => {
  for (const [after] of Object.values(translations)) {
    const both = before.flatMap((packet, index) => [packet, after[index] as Uint8Array]);
    const path = scratchFile(t, 'begun.pcap', pcapFile(both.slice(6)));
    const api = (await summary(path)).find((row) => row.type === 'api');
    t.is(api?.requests, EXCHANGES);
  }
});

test('connections that a program began with the same numbers all count', async (t) => {
  const other = tcpConversation({ client: { address: '192.0.2.11', port: 51235 }, messages: sampleMessages(EXCHANGES + 1).slice(2) });
  const path = scratchFile(t, 'numbers.pcap', pcapFile(before.flatMap((packet, index) => [packet, other[index] as Uint8Array])));
  const api = (await summary(path)).find((row) => row.type === 'api');
  t.is(api?.requests, 2 * EXCHANGES);
});

test('diff compares a server at either of its addresses', async (t) => {
  const [after] = translations["the server's address"];
  const other = conversation('192.0.2.1', '192.0.2.3');
  const path = scratchFile(
    t,
    'translated.pcap',
    pcapFile([...before.flatMap((packet, index) => [packet, after[index] as Uint8Array]), ...other]),
  );
  for (const left of ['server:192.0.2.2:9092', 'server:192.0.2.12:9092'])
    t.deepEqual(await diff(path, { left, right: 'server:192.0.2.3:9092' }), []);
});
