import test from 'ava';
import { describeConfigsRequest } from '../../helpers/kafka-script.ts';
import { pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';

/** In an Ethernet frame with IPv4. */
const TTL_OFFSET = 22;

function requestFrom(address: string, millis: number, ttl: number) {
  const messages = [{ from: 'client' as const, bytes: describeConfigsRequest(1, 'orders') }];
  const frames = tcpConversation({ client: { address, port: 40_000 }, messages, handshake: false, close: false });
  return frames.slice(0, 1).map((frame) => ({ bytes: frame.with(TTL_OFFSET, ttl), seconds: 1000, nanos: millis * 1e6 }));
}

for (const { millis, ttl, isTranslated } of [
  { millis: 1, ttl: 64, isTranslated: true },
  { millis: 50, ttl: 63, isTranslated: true },
  { millis: 5, ttl: 64, isTranslated: false },
]) {
  test(`the same segment from another address, ${millis} ms later with TTL ${ttl}, is ${isTranslated ? 'a NAT copy' : 'another client'}`, async (t) => {
    const { exchanges, codes } = await readAll(pcapFile([...requestFrom('10.0.0.8', 0, 64), ...requestFrom('10.0.0.9', millis, ttl)]));
    t.is(exchanges.length, isTranslated ? 1 : 2);
    t.is(codes.includes('exchanges-translated'), isTranslated);
  });
}
