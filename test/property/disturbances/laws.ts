// What must hold for any capture of a connection. The laws need only the bytes that were sent.

import { type DescribeConfigsExchange, dissect, type SummaryRecord, summary } from '../../../src/index.ts';
import { Flag } from '../../helpers/packets.ts';
import { BROKER, CLIENT, captureOf, type History, type SentExchange, SIDES, type Side, type TlsTruth } from './scenes.ts';

export type Violation =
  | 'a message is printed that was not sent'
  | 'a message is printed twice'
  | 'a response is paired with another request'
  | 'a request is said to have got no response, but the packets show one'
  | 'a whole message is not printed'
  | 'a whole request and its whole response are not paired'
  | 'a message is missing, but the result looks complete'
  | 'a loss is reported, but every byte was captured'
  | 'a principal is wrong'
  | 'a principal is unknown, but every byte was captured'
  | 'a whole encrypted message is neither printed nor reported as unread'
  | 'a healthy connection has a problem'
  | 'a refusal is blamed on the wrong side'
  | 'a captured refusal is not reported';

/** The reasons for unread data that leave a result complete (docs/output.md, "Unread data"). */
const HARMLESS_REASONS = new Set(['capture-edge', 'connection-closed', 'not-delivered', 'other-protocol', 'consumer-data']);
/** The reasons which say that the broker sent no response, rather than that the capture lacks it. */
const NO_RESPONSE_REASONS = new Set(['not-answered-in-order', 'connection-closed', 'connection-reset', 'capture-ended']);

/** A printed exchange, with the sent exchanges to which its request and its response belong. */
interface Printed {
  readonly record: DescribeConfigsExchange;
  readonly owners: readonly (SentExchange | undefined)[];
}

export async function violationsOf(history: History): Promise<Set<Violation>> {
  const summaries: SummaryRecord[] = [];
  const printed: Printed[] = [];
  const capture = Buffer.from(captureOf(history));
  const { tls } = history;
  for await (const record of dissect(capture, { keyLogs: tls?.keyLogs ?? [], onSummary: (each) => summaries.push(each) })) {
    printed.push({ record, owners: SIDES.map((side) => ownerOf(history, record, side)) });
  }

  const reportsLoss = summaries.some(({ unread }) => unread?.some(({ reason }) => !HARMLESS_REASONS.has(reason)));
  const hasNoRequest = summaries.some(({ frames }) => frames.requests === 0);
  const looksComplete = !reportsLoss && !hasNoRequest && printed.every(({ record }) => record.status === 'complete');

  const described = history.exchanges.filter(({ topic }) => topic !== null);
  const violations = new Set([
    ...printed.flatMap((each) => [...falseStatements(history, each)]),
    ...described.flatMap((sent) => [...omissions(history, sent, printed, looksComplete)]),
  ]);
  if (history.isLossless && reportsLoss) violations.add('a loss is reported, but every byte was captured');
  if (tls === undefined) return violations;

  if (violations.has('a whole message is not printed') && !reportsLoss)
    violations.add('a whole encrypted message is neither printed nor reported as unread');
  if (history.isLossless && printed.some(({ record }) => record.principal === null))
    violations.add('a principal is unknown, but every byte was captured');
  for (const violation of await wrongFindings(history, tls, capture)) violations.add(violation);
  return violations;
}

async function wrongFindings(history: History, { keyLogs, refusal }: TlsTruth, capture: Buffer): Promise<Violation[]> {
  const rows = await summary(capture, { keyLogs });
  const findings = rows.filter((row) => row.type === 'finding').filter(({ code }) => code !== 'capture-incomplete');
  if (refusal === null) {
    // A pause is a real delay.
    const mayHaveProblem = history.packets.some(({ followsPause }) => followsPause);
    const isFalse = findings.some(({ code, severity }) => code.includes('tls') || (severity === 'problem' && !mayHaveProblem));
    return isFalse ? ['a healthy connection has a problem'] : [];
  }

  const senders = rows.flatMap((row) => (row.type === 'tls' && row.alert ? [row.alert.from] : []));
  if (senders.includes(refusal.side === CLIENT ? 'server' : 'client')) return ['a refusal is blamed on the wrong side'];

  const isCaptured = isWhollyCaptured(history, refusal.side, refusal.start, history.streams[0]?.[refusal.side].length ?? 0);
  return isCaptured && !findings.some(({ code }) => code === 'tls-refused') ? ['a captured refusal is not reported'] : [];
}

function frameOf(record: DescribeConfigsExchange, side: Side) {
  if (side === BROKER) return record.responseFrame;
  return record.reason === 'request-missing' ? null : record.requestFrame;
}

/** A message is known by its correlation id and the packet in which it begins. If that leaves several, its stream offset decides. */
function ownerOf({ packets, exchanges }: History, record: DescribeConfigsExchange, side: Side): SentExchange | undefined {
  const frame = frameOf(record, side);
  const packet = packets[(frame?.packet ?? 0) - 1];
  const possible = exchanges.filter(({ connection, correlationId, starts }) => {
    const beginsInPacket = connection === packet?.connection && starts[side] >= packet.from && starts[side] < packet.to;
    return beginsInPacket && correlationId === record.correlationId;
  });

  const firstOffset = Math.max(0, Math.min(...packets.filter((each) => each.side === side).map(({ from }) => from)));
  return possible.find(({ starts }) => starts[side] - firstOffset === frame?.streamOffset) ?? possible[0];
}

function isPrintedWhole({ record, owners }: Printed, sent: SentExchange, side: Side): boolean {
  if (owners[side] !== sent || frameOf(record, side)?.lastPacket === null) return false;
  if (side === CLIENT) return record.request?.resources?.[0]?.resourceName === sent.topic;

  const result = record.response?.results?.[0];
  return result?.resourceName === sent.topic && result.configs?.[0]?.value?.length === sent.valueLength;
}

function* falseStatements(history: History, printed: Printed): Generator<Violation> {
  const { record, owners } = printed;
  for (const side of SIDES) {
    const owner = owners[side];
    const isInvented =
      owner === undefined ? frameOf(record, side) !== null : record.status === 'complete' && !isPrintedWhole(printed, owner, side);
    if (isInvented) yield 'a message is printed that was not sent';
  }

  if (record.principal !== null && record.principal !== (history.tls?.principal ?? 'User:ANONYMOUS')) yield 'a principal is wrong';

  const [asked, answered] = owners;
  if (asked && answered && asked !== answered) yield 'a response is paired with another request';

  const deniesResponse = record.status === 'unanswered' && NO_RESPONSE_REASONS.has(record.reason ?? '');
  if (asked && deniesResponse && captureFacts(history, asked, BROKER).wasSentByTheEnd)
    yield 'a request is said to have got no response, but the packets show one';
}

function* omissions(history: History, sent: SentExchange, printed: readonly Printed[], looksComplete: boolean): Generator<Violation> {
  for (const side of SIDES) {
    const { isWhole, wasSentDuringCapture } = captureFacts(history, sent, side);
    const times = printed.filter((each) => isPrintedWhole(each, sent, side)).length;
    if (times > 1) yield 'a message is printed twice';
    if (times === 0 && isWhole) yield 'a whole message is not printed';
    if (times === 0 && looksComplete && (isWhole || wasSentDuringCapture)) yield 'a message is missing, but the result looks complete';
  }

  const isPaired = printed.some(({ record, owners }) => record.status === 'complete' && owners[CLIENT] === sent);
  if (!isPaired && SIDES.every((side) => captureFacts(history, sent, side).isWhole))
    yield 'a whole request and its whole response are not paired';
}

/** What the packets show of one message. */
function captureFacts(history: History, sent: SentExchange, side: Side) {
  const start = sent.starts[side];
  const end = start + sent.frames[side].length;
  const ofConnection = history.packets.filter(({ connection }) => connection === sent.connection);
  const own = ofConnection.filter((packet) => packet.side === side);
  const acks = ofConnection.filter((packet) => packet.side !== side && (packet.flags & Flag.ack) !== 0);

  const wasSentByTheEnd = own.some(({ to }) => to >= end) || acks.some(({ ack }) => ack >= end);
  const wasSentDuringCapture = wasSentByTheEnd && own[0] !== undefined && own[0].from <= start;
  return { isWhole: isWhollyCaptured({ packets: own }, side, start, end), wasSentByTheEnd, wasSentDuringCapture };
}

/** Whether the packets, which are of one connection, hold all of this part of a side's stream. */
export function isWhollyCaptured({ packets }: Pick<History, 'packets'>, side: Side, start: number, end: number): boolean {
  const isCaptured = new Uint8Array(end);
  for (const { from, to, captured = to - from } of packets.filter((packet) => packet.side === side)) {
    if (to > from) isCaptured.fill(1, from, from + captured);
  }
  return !isCaptured.subarray(start).includes(0);
}
