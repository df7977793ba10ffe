import test from 'ava';
import { exchangeId } from '../../src/contract/exchange-id.ts';
import { dissectPackets } from '../helpers/dissect-packets.ts';
import { type Conversation, concat, packetOf, tcpConversation } from '../helpers/packets.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { exchangeOf } from '../output/exchanges.ts';

const messages = sampleMessages(6);
/** So that the requests' sequence numbers pass 2^32 after the second. */
const clientIsn = 2 ** 32 - 100;
const whole = tcpConversation({ messages, clientIsn });

function idsOf(frames: readonly Uint8Array[]): string[] {
  return dissectPackets(frames.map((frame, index) => packetOf(frame, { number: index + 1, seconds: 1_700_000_000 + index }))).exchanges.map(
    ({ id }) => id,
  );
}

function idsOfConversation(conversation: Partial<Conversation>): string[] {
  return idsOf(tcpConversation({ messages, clientIsn, ...conversation }));
}

test('each exchange has an id of 16 letters and digits that begins with a letter', (t) => {
  const ids = idsOf(whole);
  t.is(new Set(ids).size, 6);
  for (const id of ids) t.regex(id, /^[a-z][a-z0-9]{15}$/);
});

test('an id stays the same however its connection was captured', (t) => {
  const ids = idsOf(whole);
  const other = tcpConversation({ messages, client: { address: '192.0.2.9', port: 40000 } });
  t.deepEqual(idsOfConversation({ mss: 11 }), ids, 'in small segments');
  t.deepEqual(idsOfConversation({ handshake: false }), ids, 'without the handshake');
  t.deepEqual(idsOf(whole.slice(5)), ids.slice(1), 'begun after the first exchange');
  t.deepEqual(idsOf(whole.slice(11)), ids.slice(4), 'begun after the sequence numbers wrapped');
  const together = idsOf(whole.flatMap((frame, index) => [frame, other[index] ?? frame]));
  t.deepEqual(
    together.filter((id) => ids.includes(id)),
    ids,
    'beside another connection',
  );
  t.is(new Set(together).size, 12);
});

test('requests in one segment have the ids that they would have in segments of their own', (t) => {
  const requests = messages.filter(({ from }) => from === 'client');
  const responses = messages.filter(({ from }) => from === 'server');
  const pipelined = [{ from: 'client' as const, bytes: concat(...requests.map(({ bytes }) => bytes)) }, ...responses];
  t.deepEqual(idsOfConversation({ messages: pipelined }), idsOf(whole));
});

test('a later connection from the same port has ids of its own', (t) => {
  const ids = [...idsOf(whole), ...idsOfConversation({ clientIsn: 77_000 })];
  t.is(new Set(ids).size, 12);
});

test('where packets have no sequence numbers, the time tells exchanges apart', (t) => {
  const at = (nanos: number) => {
    const { exchange } = exchangeOf({ time: { nanos } });
    return exchangeId({ ...exchange, request: exchange.request && { ...exchange.request, seq: null } });
  };
  t.is(at(1), at(1));
  t.not(at(1), at(2));
});
