import test from 'ava';
import { dissect, type SummaryRecord, summary, timeline } from '../../src/index.ts';
import { describeConfigsRequest, describeConfigsResponse, request, response } from '../helpers/kafka-script.ts';
import { type Conversation, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const TOPICS = ['a', 'b', 'c'];
const HANDSHAKE_PACKETS = 3;
const BROKER = { address: '172.18.0.2', port: 9092 };

/** Each exchange is about its own topic, and about the topic `changing`, whose value is different each time. */
function packetsOf(endpoints: Partial<Conversation>, firstId = 1): Uint8Array[] {
  const messages = TOPICS.flatMap((topic, index) => [
    { from: 'client' as const, bytes: describeConfigsRequest(firstId + index, [topic, 'changing']) },
    { from: 'server' as const, bytes: describeConfigsResponse(firstId + index, [topic, 'changing'], index + 1) },
  ]);
  return tcpConversation({ ...endpoints, messages });
}

/** Each packet of the server passes the copy first, and each packet of the client the original. */
function interleaved(original: readonly Uint8Array[], ...copies: (readonly Uint8Array[])[]): Uint8Array[] {
  return original.flatMap((packet, index) => {
    const all = [packet, ...copies.map((copy) => copy[index] as Uint8Array)];
    return isResponse(index) ? all.reverse() : all;
  });
}

const responseIndex = (exchange: number) => HANDSHAKE_PACKETS + 2 * exchange + 1;
const isResponse = (index: number) => TOPICS.some((_, exchange) => responseIndex(exchange) === index);

const toProxy = packetsOf({ client: { address: '127.0.0.1', port: 40_000 }, server: { address: '127.0.0.1', port: 9092 } });
const fromProxy = { client: { address: '172.18.0.1', port: 50_000 }, server: BROKER, clientIsn: 70_000, serverIsn: 90_000 };
const beforeNat = packetsOf({});
const afterNat = packetsOf({ server: BROKER });

const PLACES: Record<string, [original: Uint8Array[], ...copies: Uint8Array[][]]> = {
  NAT: [beforeNat, afterNat],
  'NAT, twice': [beforeNat, afterNat, packetsOf({ server: { address: '172.19.0.2', port: 9092 } })],
  'a proxy': [toProxy, packetsOf(fromProxy)],
  'a proxy with its own correlation ids': [packetsOf({ server: { address: '172.18.0.1', port: 9192 } }), packetsOf(fromProxy, 500)],
};

async function read(packets: readonly Uint8Array[]) {
  const summaries: SummaryRecord[] = [];
  const topics: string[] = [];
  for await (const exchange of dissect(pcapFile(packets), { onSummary: (record) => summaries.push(record) })) {
    if (exchange.response) topics.push(exchange.response.results?.[0]?.resourceName ?? '');
  }
  return { topics: topics.sort(), skipped: summaries[0]?.duplicatesSkipped };
}

const without = (packets: readonly Uint8Array[], lost: readonly unknown[]) => packets.filter((packet) => !lost.includes(packet));

for (const [place, [original, ...copies]] of Object.entries(PLACES)) {
  const packets = interleaved(original, ...copies);

  test(`behind ${place}, a response is printed once, whichever of its copies the capture lacks`, async (t) => {
    t.deepEqual(await read(packets), { topics: TOPICS, skipped: copies.length * TOPICS.length });

    for (const connection of [original, ...copies]) {
      for (const [exchange, topic] of TOPICS.entries()) {
        const { topics } = await read(without(packets, [connection[responseIndex(exchange)]]));
        t.deepEqual(topics, TOPICS, `the response about ${topic} is lost`);
      }
    }
  });

  test(`behind ${place}, timeline has each change once, whichever copy of a response the capture lacks`, async (t) => {
    for (const connection of [original, ...copies]) {
      for (const [exchange, topic] of TOPICS.entries()) {
        const capture = pcapFile(without(packets, [connection[responseIndex(exchange)]]));
        const rows = await timeline(capture, { filter: { topic: 'changing' } });
        const changes = rows.flatMap((row) => (row.type === 'history' ? `${row.from?.value} to ${row.to?.value}` : []));
        t.deepEqual(changes, ['v to vv', 'vv to vvv'], `the response about ${topic} is lost`);
      }
    }
  });
}

test('behind NAT, a copy takes the place of an original of which the capture has nothing', async (t) => {
  for (const exchange of [1, 2]) {
    const lost = beforeNat.slice(responseIndex(exchange) - 1, responseIndex(exchange) + 1);
    t.deepEqual(await read(without(interleaved(beforeNat, afterNat), lost)), { topics: TOPICS, skipped: TOPICS.length });
  }
});

test('behind NAT, each exchange counts once if the capture begins with the SYN-ACK', async (t) => {
  const [, , ...afterSyn] = interleaved(beforeNat, afterNat);
  const packets = [afterNat[1] as Uint8Array, ...without(afterSyn, [afterNat[1]])];
  for (const lost of [[], [beforeNat[responseIndex(1)]], [afterNat[responseIndex(1)]]]) {
    t.deepEqual((await read(without(packets, lost))).topics, TOPICS);
  }
});

test('behind NAT, a refusal counts once, whichever packets of its original the capture lacks', async (t) => {
  const refusal = (topic: string) => [0, 29, 255, 255, 2, 0, topic.length, ...Buffer.from(topic), 0, 0, 0, 0];
  const longName = 'b'.repeat(120);
  const messages = [
    { from: 'client' as const, bytes: describeConfigsRequest(1, 'allowed') },
    { from: 'server' as const, bytes: describeConfigsResponse(1, 'allowed') },
    { from: 'client' as const, bytes: describeConfigsRequest(2, ['a', longName]) },
    { from: 'server' as const, bytes: response(2, [0, 0, 0, 0, 0, 0, 0, 2, ...refusal('a'), ...refusal(longName)]) },
  ];
  const original = tcpConversation({ messages, mss: 100 });
  const copy = tcpConversation({ messages, mss: 100, server: BROKER });
  const packets = original.flatMap((packet, index) => [packet, copy[index] as Uint8Array]);
  // The second request and its response have two packets each.
  const [start, end] = original.slice(HANDSHAKE_PACKETS + 4);

  for (const lost of [[], [start], [end], [start, end]]) {
    const rows = await summary(pcapFile(without(packets, lost)));
    const counts = rows.flatMap((row) => (row.type === 'refusal' && row.resourceName === 'a' ? row.count : []));
    t.deepEqual(counts, [1]);
  }
});

test('an exchange with the response of its copy is printed once, filtered and extracted', async (t) => {
  const path = scratchFile(t, 'nat.pcap', pcapFile(without(interleaved(beforeNat, afterNat), [beforeNat[responseIndex(1)]])));
  const { stdout, stderr } = await runCli(['-f', 'line', '--verbose', path]);
  t.regex(stdout, / s0 .*topic b: k=vv/);
  t.notRegex(stdout, /response not captured|copy of/);
  t.regex(stderr, /^ {2}copies +3 left out$/m);

  t.notRegex((await runCli(['-f', 'line', '--topic', 'a', path])).stdout, /topic b/);

  await runCli(['-w', `${path}.pcapng`, path]);
  t.regex((await runCli(['-f', 'line', `${path}.pcapng`])).stdout, /topic b: k=vv/);
});

test('behind NAT, the deletion of a topic is printed if the capture has only its copy', async (t) => {
  const name = [0, 1, ...Buffer.from('a')];
  const messages = [
    { from: 'client' as const, bytes: describeConfigsRequest(1, 'a') },
    { from: 'server' as const, bytes: describeConfigsResponse(1, 'a') },
    { from: 'client' as const, bytes: request({ apiKey: 20, version: 0, correlationId: 2 }, [0, 0, 0, 1, ...name, 0, 0, 0, 0]) },
    { from: 'server' as const, bytes: response(2, [0, 0, 0, 1, ...name, 0, 0]) },
  ];
  const original = tcpConversation({ messages });
  const packets = interleaved(original, tcpConversation({ messages, server: BROKER }));

  for (const lost of [[], [original[responseIndex(1) - 1]]]) {
    const path = scratchFile(t, 'nat.pcap', pcapFile(without(packets, lost)));
    const { stdout } = await runCli(['-f', 'line', '--api', 'DeleteTopics', path]);
    t.is(stdout.match(/DeleteTopics/g)?.length, 1, stdout);
  }
});

test('show finds an exchange that was completed from its copy, by its number and by its id', async (t) => {
  const [request, response] = beforeNat.slice(responseIndex(1) - 1);
  for (const lost of [[request], [response], [request, response]]) {
    const path = scratchFile(t, 'nat.pcap', pcapFile(without(interleaved(beforeNat, afterNat), lost)));
    const [, listed] = await Array.fromAsync(dissect(path));

    for (const wanted of [String(listed?.number), String(listed?.id)]) {
      const { stdout } = await runCli(['show', wanted, '-f', 'ndjson', path]);
      const [firstLine = ''] = stdout.split('\n');
      t.like(JSON.parse(firstLine), { id: listed?.id, status: 'complete', server: '192.0.2.2:9092' });
    }
  }
});
