// The histories that a streaming reader can't get right without waiting at every connection or knowing later packets, and what each of them may get wrong.
// None may print a message that was not sent, print one twice, or deny a response that the packets show.

import { isWhollyCaptured, type Violation } from './laws.ts';
import { BROKER, CLIENT, type History, type ScenePacket, SIDES, type Side } from './scenes.ts';

interface KnownLimit {
  readonly applies: (history: History) => boolean;
  readonly excuses: readonly Violation[];
}

/** What follows if captured bytes can't be used, and a diagnostic says so. */
const DROPPED_WITH_REPORT: readonly Violation[] = [
  'a whole message is not printed',
  'a whole request and its whole response are not paired',
  'a loss is reported, but every byte was captured',
  'a principal is unknown, but every byte was captured',
];

const KNOWN_LIMITS: Record<string, KnownLimit> = {
  'a direction without a SYN begins with a later packet than its first': {
    applies: ({ packets }) => hasPair(packets, (one, later) => precedes(later, one) && lacksHandshakeAt(packets, one)),
    excuses: DROPPED_WITH_REPORT,
  },
  'a whole copy follows a truncated one': {
    applies: ({ packets }) => hasPair(packets, (one, later) => one.captured !== undefined && overlaps(one, later)),
    excuses: DROPPED_WITH_REPORT,
  },
  'a packet is over 4 seconds late': {
    applies: ({ packets }) => packets.some(({ followsPause }) => followsPause) && hasPair(packets, (one, later) => precedes(later, one)),
    excuses: DROPPED_WITH_REPORT,
  },
  'a message begins inside a segment, where it could be part of a value, and its partner is not whole': {
    applies: ({ packets, isLossless }) => !isLossless && packets.some(({ name }) => /[+&]/.test(name)),
    excuses: ['a whole message is not printed'],
  },
  'one direction is read before the first packet of the other, which it acknowledges': {
    applies: isReadBeforeOtherDirection,
    excuses: DROPPED_WITH_REPORT,
  },
  'a client has one correlation id, and a response fits more than one request, including one that may be lost': {
    applies: (history) => hasOneId(history) && !history.isLossless,
    excuses: ['a whole request and its whole response are not paired'],
  },
  'equal requests with one correlation id are in flight together, and an earlier one is missing, so no acknowledgment tells them apart': {
    applies: (history) => hasOneId(history) && lacksEarlierPipelinedRequest(history),
    excuses: ['a response is paired with another request'],
  },
  'the first response and the second request are lost, so that nothing has shown yet that the client repeats its id': {
    applies: (history) => hasOneId(history) && lacksFirstResponseAndSecondRequest(history),
    excuses: ['a response is paired with another request'],
  },
  'only a SYN-ACK that is recorded after the whole next connection shows that there were messages': {
    applies: ({ packets }) => packets.at(-1)?.connection === 0 && !packets.some((each) => each.connection === 0 && hasData(each)),
    excuses: ['a message is missing, but the result looks complete'],
  },
  'a packet is recorded after the end of its connection': {
    applies: ({ packets }) => hasPair(packets, (one, later) => isEndOf(later, one) && packets.indexOf(later) > packets.indexOf(one)),
    excuses: DROPPED_WITH_REPORT,
  },
  'a handshake is recorded after a response, so that it looks like that of another connection': {
    applies: ({ packets }) =>
      hasPair(packets, (one, later) => one.side === BROKER && hasData(one) && isFirstHandshakeOf(packets, later, one)),
    excuses: DROPPED_WITH_REPORT,
  },
  'the ports are reused, and the capture lacks the SYN': {
    applies: ({ packets }) => packets[0]?.connection === 0 && (packets.find(({ connection }) => connection === 1)?.name ?? 'SYN') !== 'SYN',
    excuses: DROPPED_WITH_REPORT,
  },
  'the keys of a TLS connection are not known': {
    applies: lacksKeys,
    excuses: DROPPED_WITH_REPORT,
  },
};

/** The keys of TLS 1.2 are derived from both hellos (RFC 5246, section 6.3). */
function lacksKeys(history: History): boolean {
  const { tls } = history;
  if (tls === undefined) return false;
  if (tls.keyLogs.length === 0) return true;
  return tls.version === 'TLSv1.2' && !SIDES.every((side) => isWhollyCaptured(history, side, 0, tls.helloBytes[side]));
}

/** Whether two packets, in this order, pass the test. */
function hasPair(packets: readonly ScenePacket[], test: (one: ScenePacket, later: ScenePacket) => boolean): boolean {
  return packets.some((one, index) => packets.slice(index + 1).some((later) => test(one, later)));
}

const isSameStream = (one: ScenePacket, other: ScenePacket) => one.connection === other.connection && one.side === other.side;
const precedes = (one: ScenePacket, other: ScenePacket) => isSameStream(one, other) && one.from < other.from;
const overlaps = (one: ScenePacket, other: ScenePacket) => isSameStream(one, other) && one.from < other.to && other.from < one.to;

/** Whether `end` ends the connection of `packet`, as its last packet or as a packet of the next connection. */
function isEndOf(packet: ScenePacket, end: ScenePacket): boolean {
  return end.connection > packet.connection || (end.connection === packet.connection && ['RST', 'FIN-ACK'].includes(end.name));
}

/** Whether the start of the packet's stream is unknown when it is recorded. A SYN-ACK gives the starts of both streams. */
function lacksHandshakeAt(packets: readonly ScenePacket[], packet: ScenePacket): boolean {
  const earlier = packets.slice(0, packets.indexOf(packet)).filter(({ connection }) => connection === packet.connection);
  return !earlier.some(({ name }) => name === 'SYN-ACK' || (name === 'SYN' && packet.side === CLIENT));
}

const hasData = ({ from, to }: ScenePacket) => to > from;

function isFirstHandshakeOf(packets: readonly ScenePacket[], packet: ScenePacket, { connection }: ScenePacket): boolean {
  const handshake = packets.filter((each) => each.connection === connection && each.name.startsWith('SYN'));
  const firstData = packets.findIndex((each) => each.connection === connection && hasData(each));
  return packet === handshake[0] && packets.indexOf(packet) > firstData;
}

/** After two packets in order, the reader assumes that the capture is in order of time. It then doesn't wait for a direction that may be missing. */
function isReadBeforeOtherDirection({ packets }: History): boolean {
  return packets.some((late, index) => {
    const earlier = packets.slice(0, index).filter(({ connection }) => connection === late.connection);
    const isFirstData = hasData(late) && !earlier.some((each) => each.side === late.side && hasData(each) && each.from <= late.from);
    const isAcknowledged = earlier.some((each) => each.side !== late.side && hasData(each) && each.ack > late.from);
    return isFirstData && isAcknowledged && earlier.length >= 2 && lacksHandshakeAt(packets, late);
  });
}

const hasOneId = ({ exchanges: [first, second] }: History) =>
  first?.connection === second?.connection && first?.correlationId === second?.correlationId;

/** Whether a request was sent before the response to an earlier one, of which the capture lacks the header or has it too late. */
function lacksEarlierPipelinedRequest({ packets, exchanges }: History): boolean {
  const requests = packets.filter((each) => each.side === CLIENT && hasData(each));
  return requests.some((later, index) =>
    exchanges.some(({ starts }) => {
      const isInFlight = starts[CLIENT] < later.from && later.ack <= starts[BROKER];
      return isInFlight && !requests.slice(0, index).some(({ from, captured }) => from === starts[CLIENT] && captured === undefined);
    }),
  );
}

/** With ids that differ, the same packets are a pipelining client whose earlier response was in flight when the capture began. */
function lacksFirstResponseAndSecondRequest({ packets, exchanges }: History): boolean {
  const firstStartOf = (side: Side) => packets.find((each) => each.side === side && hasData(each) && each.captured === undefined)?.from;
  const first = exchanges.findIndex(({ starts }) => starts[CLIENT] === firstStartOf(CLIENT));
  const second = exchanges[first + 1];
  if (first < 0 || second === undefined || packets.some(({ name }) => name.startsWith('SYN'))) return false;

  const hasSecondRequest = packets.some(
    ({ side, from, captured }) => side === CLIENT && from === second.starts[CLIENT] && captured === undefined,
  );
  return !hasSecondRequest && (firstStartOf(BROKER) ?? 0) >= second.starts[BROKER];
}

export function unexcused(history: History, violations: ReadonlySet<Violation>): Violation[] {
  if (violations.size === 0) return [];

  const excused = Object.values(KNOWN_LIMITS).flatMap(({ applies, excuses }) => (applies(history) ? excuses : []));
  return [...violations].filter((violation) => !excused.includes(violation));
}
