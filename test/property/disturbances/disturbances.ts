import { type History, packetsText, type ScenePacket } from './scenes.ts';

type Packets = readonly ScenePacket[];

/** Returns the packets after a disturbance of the one at `index`, or null if it doesn't apply to that packet. */
type Disturbance = (packets: Packets, packet: ScenePacket, index: number) => Packets | null;

const recordedLater =
  (places: number): Disturbance =>
  (packets, packet, index) =>
    index + places < packets.length ? packets.toSpliced(index, 1).toSpliced(index + places, 0, packet) : null;

const recordedAgain =
  (places: number): Disturbance =>
  (packets, packet, index) =>
    packets.toSpliced(Math.min(index + places, packets.length), 0, packet);

/** A negative length counts from the end of the payload. */
const truncatedTo =
  (length: number): Disturbance =>
  (packets, packet, index) => {
    const payload = packet.to - packet.from;
    if (payload <= Math.abs(length) || packet.captured !== undefined) return null;
    return packets.with(index, { ...packet, captured: length < 0 ? payload + length : length });
  };

const retransmittedInHalves: Disturbance = (packets, packet, index) => {
  const { name, connection, side, flags, from, to, ack } = packet;
  if (to - from < 4) return null;

  const middle = (from + to) >> 1;
  const again = { connection, side, flags, ack };
  return packets.toSpliced(
    index + 1,
    0,
    { ...again, name: `${name}a`, from, to: middle },
    { ...again, name: `${name}b`, from: middle, to },
  );
};

const retransmittedWithNext: Disturbance = (packets, packet, index) => {
  const { name, connection, side, flags, from, to, ack } = packet;
  const next = packets[index + 1];
  const isContinued = next?.connection === connection && next.side === side && next.from === to && next.to > to && next.ack === ack;
  if (to === from || !isContinued) return null;
  return packets.toSpliced(index + 2, 0, {
    name: `${name}&${next.name}`,
    connection,
    side,
    flags,
    from,
    to: next.to,
    ack,
  });
};

const LOSSLESS: readonly Disturbance[] = [
  recordedLater(1),
  recordedLater(3),
  recordedAgain(1),
  recordedAgain(3),
  recordedAgain(Number.POSITIVE_INFINITY),
  retransmittedInHalves,
  retransmittedWithNext,
  (packets, packet, index) => (index > 0 ? packets.with(index, { ...packet, followsPause: true }) : null),
];

const lost: Disturbance = (packets, _, index) => packets.toSpliced(index, 1);
const beginsCapture: Disturbance = (packets, _, index) => packets.slice(index);
const endsCapture: Disturbance = (packets, _, index) => packets.slice(0, index);

const LOSSY: readonly Disturbance[] = [lost, truncatedTo(0), truncatedTo(6), truncatedTo(-5), beginsCapture, endsCapture];

/** The main losses are for scenes with too many packets to combine all disturbances. */
const SELECTIONS = {
  'all disturbances': [...LOSSLESS, ...LOSSY],
  'the main losses': [lost, truncatedTo(-5), beginsCapture],
};
export type Selection = keyof typeof SELECTIONS;

/** Every different history that up to `depth` disturbances give. Those with fewer disturbances come first. */
export function* disturbedHistories(undisturbed: History, depth: number, selection: Selection): Generator<History> {
  const seen = new Set([packetsText(undisturbed)]);
  let level = [undisturbed];
  yield undisturbed;

  for (let count = 1; count <= depth; count++) {
    const nextLevel: History[] = [];
    for (const history of level) {
      for (const disturbed of onceDisturbed(history, selection)) {
        const text = packetsText(disturbed);
        if (seen.has(text)) continue;

        seen.add(text);
        if (count < depth) nextLevel.push(disturbed);
        yield disturbed;
      }
    }
    level = nextLevel;
  }
}

function* onceDisturbed(history: History, selection: Selection): Generator<History> {
  for (const disturb of SELECTIONS[selection]) {
    const isLossless = history.isLossless && LOSSLESS.includes(disturb);
    for (const [index, packet] of history.packets.entries()) {
      const packets = disturb(history.packets, packet, index);
      if (packets?.length) yield { ...history, packets, isLossless };
    }
  }
}
