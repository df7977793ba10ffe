import type { FindingRow } from '../../../../src/contract/rows.ts';
import type { GroupRow } from '../../../../src/contract/traffic-rows.ts';
import { CaptureError } from '../../../../src/errors.ts';
import { dissect } from '../../../../src/index.ts';
import type { Packet } from '../../../../src/pipeline/capture/packet.ts';
import { readPackets } from '../../../helpers/dissect-packets.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { strictSummary } from '../../../helpers/strict-summary.ts';
import { analysed } from '../../rules/scene.ts';

/** A copy is cut this long before a sign of the fault. */
export const LEAD_SECONDS = 0.2;
/** How many of a problem's last signs get a copy. */
const MAX_CUTS = 5;
/** A fault has a pace, or is a state, once it has lasted this long. */
export const MIN_SPAN_SECONDS = 10;

export const secondsOf = (time: string | null) => Date.parse(time ?? '') / 1000;
const timeOf = ({ seconds, nanos }: Packet) => seconds + nanos / 1e9;
export const spanSeconds = ({ firstTime, lastTime }: FindingRow) => secondsOf(lastTime) - secondsOf(firstTime);

const isProblem = ({ severity }: FindingRow) => severity === 'problem';
const isLastingNotice = (row: FindingRow) => !isProblem(row) && row.causedBy === null && spanSeconds(row) >= MIN_SPAN_SECONDS;

/** Whether two copies of a capture report the same fault. */
export const isSameFault = (one: FindingRow, other: FindingRow) =>
  one.code === other.code && one.firstTime === other.firstTime && one.resourceName === other.resourceName && one.server === other.server;

/** A problem in a copy that ends just before its next sign, `quietSeconds` after the previous one. */
export interface Cut {
  readonly row: FindingRow;
  readonly quietSeconds: number;
}

/** One request, as far as the laws compare it with others. */
export interface Attempt {
  readonly seconds: number;
  readonly clientId: string | null;
  readonly host: string;
  /** The API, the server and the names in the request. */
  readonly target: string;
  readonly apiName: string | null;
  /** The names of its error codes, and `malformed` if a message violates its schema. */
  readonly errors: readonly string[];
  readonly isAnswered: boolean;
  readonly packets: readonly (number | null)[];
}

export type Subject = Awaited<ReturnType<typeof subjectOf>>;

/** A capture with its findings. The copies and exchanges that only some laws need are made on demand. */
export async function subjectOf(capture: string | Uint8Array) {
  const findings = await analysed(capture).catch(emptyIfUnreadable);
  const rows = findings.map(({ row }) => row);
  const packets = rows.some((row) => isProblem(row) || isLastingNotice(row)) ? await readPackets(capture) : [];
  const [first] = packets;
  const canBeCut = packets.every((packet) => packet.linkType === first?.linkType && Number.isFinite(packet.seconds));

  /** The findings of a copy that ends at this time, with a packet that adds nothing else. */
  async function findingsUntil(end: number): Promise<FindingRow[]> {
    if (first === undefined || !canBeCut) return [];

    const kept = packets
      .filter((each) => timeOf(each) <= end)
      .map((each) => ({ ...each, bytes: each.bytes.subarray(each.start, each.end) }));
    const filler = { seconds: Math.floor(end), nanos: Math.floor((end % 1) * 1e9), bytes: new Uint8Array(60) };
    const copy = await strictSummary(pcapFile([...kept, filler], { linkType: first.linkType }));
    return copy.filter((row) => row.type === 'finding');
  }

  /** The latest cut is first. */
  async function cut(problem: FindingRow): Promise<Cut[]> {
    const cuts: Cut[] = [];
    let longer = problem;
    while (cuts.length < MAX_CUTS && longer.count > 2) {
      const end = secondsOf(longer.lastTime) - LEAD_SECONDS;
      const row = (await findingsUntil(end)).find((each) => isProblem(each) && isSameFault(each, problem));
      // Without a lower count, `lastTime` was no sign. It may be the recovery.
      if (row === undefined || row.count >= longer.count) break;

      cuts.push({ row, quietSeconds: end - secondsOf(row.lastTime) });
      longer = row;
    }
    return cuts;
  }

  const cuts = new Map<FindingRow, Promise<Cut[]>>();
  let groups: Promise<GroupRow[]> | undefined;
  let attempts: Promise<Attempt[]> | undefined;
  return {
    findings,
    problems: rows.filter(isProblem),
    lastingNotices: rows.filter(isLastingNotice),
    end: packets.map(timeOf).reduce((one, other) => Math.max(one, other), 0),
    findingsUntil,
    cutsOf: (problem: FindingRow) => cuts.getOrInsertComputed(problem, cut),
    attempts: () => (attempts ??= attemptsIn(capture)),
    groups: () => (groups ??= groupsIn(capture).catch(emptyIfUnreadable)),
  };
}

/** Some recordings are of files that can't be read. */
function emptyIfUnreadable(error: unknown): never[] {
  if (error instanceof CaptureError) return [];
  throw error;
}

async function groupsIn(capture: string | Uint8Array): Promise<GroupRow[]> {
  return (await strictSummary(capture)).filter((row) => row.type === 'group');
}

async function attemptsIn(capture: string | Uint8Array): Promise<Attempt[]> {
  const attempts: Attempt[] = [];
  for await (const exchange of dissect(capture, { apis: 'all' })) {
    const { apiName, server, request, response, requestFrame, responseFrame } = exchange;
    const errorNames = stringsIn(response, /errorName$/i).filter((name) => name !== 'NONE');
    attempts.push({
      seconds: secondsOf(exchange.time),
      clientId: exchange.clientId,
      host: exchange.client.replace(/^\[|\]?:\d+$/g, ''),
      target: JSON.stringify([apiName, server, stringsIn(request, /^(groupId|transactionalId|topic|topicIdName|name)$/)]),
      apiName,
      errors: exchange.reason === 'malformed' ? ['malformed'] : errorNames,
      isAnswered: exchange.status === 'complete',
      packets: [requestFrame, responseFrame].flatMap((frame) => (frame ? [frame.packet, frame.lastPacket] : [])),
    });
  }
  return attempts;
}

function stringsIn(message: unknown, member: RegExp): string[] {
  return Object.entries(message ?? {}).flatMap(([name, value]) => {
    if (typeof value === 'string') return member.test(name) ? value : [];
    return typeof value === 'object' && name !== 'recordBatches' ? stringsIn(value, member) : [];
  });
}
