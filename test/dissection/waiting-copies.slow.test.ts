import test from 'ava';
import { sumOf } from '../../src/base/collections.ts';
import { dissect } from '../../src/index.ts';
import { MAX_HELD_COPY_BYTES } from '../../src/limits.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { readAll } from '../helpers/read-all.ts';

const VALUE_BYTES = 30_000;

/** All responses pass the NAT's copy of the connection before the first one passes the original. */
async function printedCopiesOf(heldBytes: number): Promise<number> {
  const ids = Array.from({ length: heldBytes / VALUE_BYTES }, (_, index) => index + 1);
  const response = Buffer.from(describeConfigsResponse(0, 'orders', VALUE_BYTES));
  const withId = (id: number) => {
    const bytes = Buffer.from(response);
    bytes.writeInt32BE(id, 4);
    return bytes;
  };
  const messages = [
    ...ids.map((id) => ({ from: 'client' as const, bytes: describeConfigsRequest(id, 'orders') })),
    ...ids.map((id) => ({ from: 'server' as const, bytes: withId(id) })),
  ];
  const original = tcpConversation({ messages });
  const copy = tcpConversation({ messages, server: { address: '172.18.0.2', port: 9092 } });

  const firstResponse = 3 + ids.length;
  const requests = original.slice(0, firstResponse).flatMap((packet, index) => [packet, copy[index] as Uint8Array]);
  const capture = pcapFile([...requests, ...copy.slice(firstResponse), ...original.slice(firstResponse)]);

  let printedCopies = 0;
  for await (const { server } of dissect(capture)) if (server === '172.18.0.2:9092') printedCopies++;
  return printedCopies;
}

test('copies wait for their originals up to MAX_HELD_COPY_BYTES, and are printed beyond that', async (t) => {
  t.is(await printedCopiesOf(MAX_HELD_COPY_BYTES / 4), 0);
  t.true((await printedCopiesOf(MAX_HELD_COPY_BYTES)) > 0);
});

/** A response that repeats one result until it has this many bytes of values. */
function responseOf(id: number, valueBytes: number): Uint8Array {
  const RESULTS_AT = 16;
  const single = describeConfigsResponse(id, 'orders', VALUE_BYTES);
  const results = Array<Uint8Array>(Math.ceil(valueBytes / VALUE_BYTES)).fill(single.subarray(RESULTS_AT));
  const bytes = Buffer.concat([single.subarray(0, RESULTS_AT), ...results]);
  bytes.writeInt32BE(bytes.length - 4);
  bytes.writeInt32BE(results.length, RESULTS_AT - 4);
  return bytes;
}

/** The ids and clients of the listed exchanges. Behind a proxy, each group of responses passes the back leg before it passes the front leg. */
async function clientsBehindProxy(...groups: readonly number[][]): Promise<string[]> {
  let id = 0;
  const bursts = groups.flatMap((sizes) => {
    const ids = sizes.map(() => ++id);
    return [
      ids.map((each) => ({ from: 'client' as const, bytes: describeConfigsRequest(each, 'orders') })),
      sizes.map((bytes, at) => ({ from: 'server' as const, bytes: responseOf(ids[at] as number, bytes) })),
    ];
  });
  const shared = { messages: bursts.flat(), mss: 60_000, close: false };
  const front = tcpConversation(shared);
  const ends = { client: { address: '192.0.2.2', port: 50_000 }, server: { address: '192.0.2.3', port: 9092 } };
  const back = tcpConversation({ ...shared, ...ends, clientIsn: 1 << 28, serverIsn: 1 << 30 });

  const packets = [...front.splice(0, 3), ...back.splice(0, 3)];
  for (const [index, burst] of bursts.entries()) {
    const count = sumOf<{ bytes: Uint8Array }>(burst, ({ bytes }) => Math.ceil(bytes.length / shared.mss));
    for (const leg of index % 2 === 0 ? [front, back] : [back, front]) packets.push(...leg.splice(0, count));
  }
  const { exchanges } = await readAll(pcapFile(packets));
  return exchanges.map(({ client, correlationId }) => `${correlationId} ${client}`);
}

test('a single response waits for its original however large it is', async (t) => {
  t.deepEqual(await clientsBehindProxy([1], [MAX_HELD_COPY_BYTES], [1]), ['1 192.0.2.1:51234', '2 192.0.2.1:51234', '3 192.0.2.1:51234']);
});

test('once the limit has ended a wait, the next exchange counts once again', async (t) => {
  const half = MAX_HELD_COPY_BYTES / 2;
  const clients = await clientsBehindProxy([1], [half, half, half], [1]);
  t.true(clients.includes('2 192.0.2.2:50000'));
  t.deepEqual(
    clients.filter((each) => each.startsWith('5 ')),
    ['5 192.0.2.1:51234'],
  );
});
