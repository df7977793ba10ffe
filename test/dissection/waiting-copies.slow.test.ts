import test from 'ava';
import { dissect } from '../../src/index.ts';
import { MAX_HELD_COPY_BYTES } from '../../src/limits.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';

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
