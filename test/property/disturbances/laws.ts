// What must hold for any capture of a connection. The laws need only the bytes that were sent.

import { type DescribeConfigsExchange, dissect, type SummaryRecord } from '../../../src/index.ts';
import { Flag } from '../../helpers/packets.ts';
import { BROKER, CLIENT, captureOf, type History, type SentExchange, SIDES, type Side } from './scenes.ts';

export type Violation =
  | 'a message is printed that was not sent'
  | 'a message is printed twice'
  | 'a response is paired with another request'
  | 'a request is said to have got no response, but the packets show one'
  | 'a whole message is not printed'
  | 'a whole request and its whole response are not paired'
  | 'a message is missing, but the result looks complete'
  | 'a loss is reported, but every byte was captured';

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
  for await (const record of dissect(Buffer.from(captureOf(history)), { onSummary: (summary) => summaries.push(summary) })) {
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
  return violations;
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
function captureFacts({ packets }: History, sent: SentExchange, side: Side) {
  const start = sent.starts[side];
  const end = start + sent.frames[side].length;
  const ofConnection = packets.filter(({ connection }) => connection === sent.connection);
  const own = ofConnection.filter((packet) => packet.side === side);
  const acks = ofConnection.filter((packet) => packet.side !== side && (packet.flags & Flag.ack) !== 0);

  const isCaptured = new Uint8Array(end);
  for (const { from, to, captured = to - from } of own) if (to > from) isCaptured.fill(1, from, from + captured);

  const wasSentByTheEnd = own.some(({ to }) => to >= end) || acks.some(({ ack }) => ack >= end);
  const wasSentDuringCapture = wasSentByTheEnd && own[0] !== undefined && own[0].from <= start;
  return { isWhole: !isCaptured.subarray(start).includes(0), wasSentByTheEnd, wasSentDuringCapture };
}
