import type { Series, Step } from '../configs/simulation/series.ts';
import { timed } from '../configs/simulation/wire.ts';
import type { CapturedPacket } from '../helpers/packets.ts';
import { clockOffsetFor, lossyTwins, MAX_CLOCK_OFFSET_SECONDS, type Twin, twoPoints } from './twins.ts';

/** A twin of the recording of a series, and the series as the twin has it. */
export interface ConfigTwin extends Twin {
  readonly series: Series;
}

/** The packets of each connection: that of the first Metadata request, and then those of the captured steps. */
type Connections = readonly (readonly Uint8Array[])[];

/** Offsets in an Ethernet frame with an IPv4 header of 20 bytes. */
const [TCP_START, TCP_LENGTH_OFFSET] = [34, 46];

export function configTwins(series: Series, connections: Connections, seed: number): ConfigTwin[] {
  const { first, ofStep } = timedPackets(series, connections);
  const lossy = lossyTwins([...first, ...ofStep.flat()], seed).map((twin) => {
    const intact = new Set(twin.files.flat());
    const steps = series.steps.map((step, index) => ({ ...step, missing: missingOf(ofStep[index] ?? [], intact) }));
    return { ...twin, series: { ...series, steps } };
  });
  return [...lossy, atEachBroker(series, connections, clockOffsetFor(seed))];
}

/** The steps were sent without pauses, so their packets get the times of the series afterwards. */
export function timedPackets({ steps }: Series, [first = [], ...others]: Connections) {
  const ofStep = steps.map(({ missing, at }) => (missing === 'nothing' ? timed(others.shift() ?? [], at) : []));
  return { first: timed(first, 0), ofStep };
}

/** Nothing that two brokers' clients send shows the offset of their clocks, so the pauses are made longer than it. */
function atEachBroker(series: Series, connections: Connections, offset: number): ConfigTwin {
  const steps = series.steps.map((step, index) => ({ ...step, at: step.at + (index + 1) * MAX_CLOCK_OFFSET_SECONDS }));
  const { first, ofStep } = timedPackets({ ...series, steps }, connections);
  const at = (broker: number) => ofStep.filter((_, index) => steps[index]?.broker === broker).flat();
  const shifted = steps.map((step) => (step.broker === 2 ? { ...step, at: step.at + offset } : step));
  return { ...twoPoints('each broker', [...first, ...at(1)], at(2), offset), series: { ...series, steps: shifted } };
}

function missingOf(packets: readonly CapturedPacket[], intact: ReadonlySet<CapturedPacket>): Step['missing'] {
  const [syn] = packets;
  if (syn === undefined) return 'connection';
  const lacking = packets.filter((packet) => hasPayload(packet) && !intact.has(packet));
  if (lacking.length === 0) return 'nothing';
  return lacking.some((packet) => sourcePortOf(packet) === sourcePortOf(syn)) ? 'request' : 'response';
}

const hasPayload = ({ bytes }: CapturedPacket) => bytes.length > TCP_START + 4 * ((bytes[TCP_LENGTH_OFFSET] ?? 0) >> 4);
const sourcePortOf = ({ bytes }: CapturedPacket) => Buffer.from(bytes).readUInt16BE(TCP_START);
