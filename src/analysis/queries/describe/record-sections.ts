import { indexed, maxOf, sumOf, unique } from '../../../base/collections.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import { duplicatesOf } from '../../entities/producers.ts';
import { totalDeliveries } from '../../entities/shares.ts';
import { type Flow, type Topic, topicAt } from '../../entities/topics.ts';
import { codecsText } from '../../entities/traffic.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { isSkewed } from '../../model/producers.ts';
import { factsOf } from '../profiles/client-facts.ts';
import { beginningOfFlow, lagOfFlow } from './offset-sections.ts';
import type { PageFacts } from './page-facts.ts';
import { range } from './request-context.ts';
import { type Column, clientName, name, size, table, topicName } from './table.ts';

/** A page names the clients of its flows unless it is about one, and their topics unless it is about one. */
export interface FlowView {
  readonly flows: readonly Flow[];
  readonly namesClients: boolean;
  readonly namesTopics: boolean;
}

const unlessZero = (count: number | null) => count || null;

function nameColumns({ flows, namesClients, namesTopics }: FlowView): (Column<Flow> | false)[] {
  const clients = unique(flows, ({ origin }) => origin.client);
  return [
    namesClients && { heading: 'client', of: ({ origin }) => clientName(origin.client, clients) },
    namesTopics && { heading: 'topic', of: ({ topic }) => topicName(topic) },
  ];
}

function compression({ codecs }: Flow): Message | null {
  const text = codecsText(codecs);
  return text === null ? null : plain(text);
}

function uncountedSentence(flows: readonly Flow[]): Message | false {
  return flows.some(({ uncounted }) => uncounted > 0) && plain('the capture lacks some batch headers, so these counts are lower bounds');
}

export function writeSection(facts: PageFacts, title: string, view: FlowView): Section {
  const flows = view.flows.filter(({ role }) => role === 'producer');
  if (flows.length === 0) return { title, note: plain('none seen') };
  const byFlow = indexed(facts.sent, ({ origin, topic }) => `${origin.client.serial} ${topic.serial}`);
  const sentBy = ({ origin, topic }: Flow) => byFlow.get(`${origin.client.serial} ${topic.serial}`) ?? [];
  const setting = ({ origin }: Flow) => facts.cluster.profiles.of(origin.client)?.settings.get('enable.idempotence');
  return table(
    facts,
    title,
    flows,
    [
      ...nameColumns(view),
      { heading: 'acks', of: ({ acks }) => (acks === null ? null : message`${acks === -1 ? 'all' : acks}`) },
      { heading: 'sent', of: (flow) => sumOf(sentBy(flow), ({ records }) => records) },
      { heading: 'acknowledged', of: (flow) => (flow.acks === 0 ? null : sumOf(sentBy(flow), ({ acknowledged }) => acknowledged)) },
      { heading: 'refused', of: ({ recordsRefused }) => unlessZero(recordsRefused) },
      { heading: 'aborted', of: ({ recordsAborted }) => unlessZero(recordsAborted) },
      { heading: 'bytes sent', of: (flow) => size(sumOf(sentBy(flow), ({ bytes }) => bytes)), isNumber: true },
      {
        heading: 'largest batch',
        of: (flow) => size(maxOf(sentBy(flow), ({ largestBatchBytes }) => largestBatchBytes)),
        isNumber: true,
        isExtra: true,
      },
      view.namesClients && {
        heading: 'idempotent',
        of: (flow) =>
          setting(flow)
            ? plain(
                setting(flow)
                  ?.map((each) => (each === 'true' ? 'yes' : 'no'))
                  .join(' or ') ?? '',
              )
            : null,
        isExtra: true,
      },
      { heading: 'compression', of: compression, isExtra: true },
    ],
    {
      note: plain('in records; "sent" includes retries'),
      weightOf: ({ bytes, recordsRefused }) => bytes + recordsRefused * 1e9,
      facts: [
        ...flows.slice(0, facts.style.maxRows).flatMap((flow) => writeSentences(facts, flow, sentBy(flow))),
        uncountedSentence(flows),
      ],
    },
  );
}

function writeSentences(
  { cluster, scope }: PageFacts,
  { origin, topic, transactionsCommitted, transactionsAborted }: Flow,
  sent: PageFacts['sent'],
): Sentences {
  const who = say.client(origin.client);
  const [again, reused] = [sumOf(sent, (each) => each.acknowledgedAgain), sumOf(sent, (each) => each.withUsedSequence)];
  const oldest = sent.reduce((least, { oldestTimestamp }) => Math.min(least, oldestTimestamp), Number.POSITIVE_INFINITY);
  const newest = maxOf(sent, ({ newestTimestamp }) => newestTimestamp);
  const date = (timestamp: number) => plain(new Date(Math.min(timestamp, 8.64e15)).toISOString().slice(0, -5).replace('T', ' '));
  const isOff = Number.isFinite(oldest) && [oldest, newest].some((timestamp) => isSkewed(origin, timestamp));
  const duplicates = duplicatesOf(cluster).filter(
    ({ retry }) => retry.origin.client === origin.client && retry.topic === topic && scope.overlaps(retry.origin.first),
  );
  return [
    again > 0 &&
      message`${say.counted(again, 'record')} of ${who} got the offset of the batch before them, so the broker did not append them`,
    reused > 0 && message`${say.number(reused)} of those were new records, but had the sequence number of that earlier batch`,
    ...duplicates.map(({ records, isProven, original, retry }) => {
      const outcome = isProven
        ? message`acknowledged at offsets ${original.baseOffset} and ${retry.baseOffset}`
        : plain('with no acknowledgement for one copy');
      return message`${who} sent ${say.counted(records, 'record')} twice; the first such batch was ${outcome}`;
    }),
    isOff && message`the records of ${who} have timestamps of ${range([oldest, newest], date)} UTC`,
    transactionsAborted > 0 &&
      message`of the transactions of ${who} in ${say.topic(topic)}, ${transactionsCommitted} were committed and ${transactionsAborted} aborted`,
  ];
}

export function readSection(facts: PageFacts, title: string, view: FlowView): Section {
  const { cluster, scope } = facts;
  const flows = view.flows.filter(({ role }) => role === 'consumer');
  if (flows.length === 0) return { title, note: plain('none seen') };
  const shared = ({ origin, topic }: Flow) => {
    const own = facts.shareDeliveries.filter((each) => each.client === origin.client && each.topic === topic);
    return own.length === 0 ? null : totalDeliveries(own);
  };
  const again = (flow: Flow) => {
    // Fetch positions cover the whole capture.
    const profile = scope.filter === null ? cluster.profiles.of(flow.origin.client) : undefined;
    return (
      shared(flow)?.deliveredAgain ?? (profile && factsOf(cluster, profile).reads.find((read) => read.flow === flow)?.recordsAgain) ?? null
    );
  };
  return table(
    facts,
    title,
    flows,
    [
      ...nameColumns(view),
      (!view.namesTopics || !view.namesClients) && { heading: 'group', of: ({ group }) => group && name('group', group.id) },
      !view.namesTopics && { heading: 'began at', of: (flow) => beginningOfFlow(facts, flow) },
      { heading: 'records', of: ({ records }) => records },
      { heading: 'of them again', of: (flow) => unlessZero(again(flow)) },
      { heading: 'aborted', of: ({ recordsAborted }) => unlessZero(recordsAborted) },
      ...(['accepted', 'released', 'rejected'] as const).map((outcome) => ({
        heading: outcome,
        of: (flow: Flow) => shared(flow)?.[outcome] ?? null,
      })),
      !view.namesTopics && { heading: 'lag of group', of: (flow) => lagOfFlow(facts, flow), isNumber: true },
      { heading: 'bytes', of: ({ bytes }) => size(bytes), isNumber: true, isExtra: true },
      { heading: 'compression', of: compression, isExtra: true },
    ],
    { weightOf: ({ bytes }) => bytes, facts: [uncountedSentence(flows)] },
  );
}

export function recordSection(facts: PageFacts, topic: Topic, flows: readonly Flow[]): Section {
  const sent = facts.sent.filter((each) => each.topic === topic);
  const readers = flows.filter(({ role }) => role === 'consumer');
  if (sent.length + readers.length === 0) return { title: 'Records', note: plain('none seen') };
  const hasAcks = flows.some(({ role, acks }) => role === 'producer' && acks !== 0);
  const acknowledged = sumOf(sent, (each) => each.acknowledged);
  return table(
    facts,
    'Records',
    [topic],
    [
      { heading: 'sent', of: () => (sent.length === 0 ? null : sumOf(sent, ({ records }) => records)), isExpected: true },
      { heading: 'acknowledged', of: () => (hasAcks ? acknowledged : null) },
      { heading: 'appended', of: () => (hasAcks ? acknowledged - sumOf(sent, (each) => each.acknowledgedAgain) : null) },
      { heading: 'read by all readers', of: () => (readers.length === 0 ? null : sumOf(readers, ({ records }) => records)) },
    ],
  );
}

/** Counts over the keys and values of the records that were written, or else of those that were read. */
export function keySection(facts: PageFacts, topic: Topic): Section {
  const { cluster, details } = facts;
  const tallies = [...details.records.tallies.values()].filter(
    (each) => topicAt(cluster, each.topic, each.server) === topic && each.records > 0,
  );
  const tally = tallies.find(({ source }) => source === 'written') ?? tallies[0];
  if (tally === undefined) return { title: 'Keys and values' };
  return table(
    facts,
    'Keys and values',
    [tally],
    [
      { heading: 'no key', of: ({ withoutKey }) => withoutKey },
      { heading: 'null value', of: ({ nullValues }) => nullValues },
      { heading: 'empty value', of: ({ emptyValues }) => emptyValues },
      { heading: 'different keys', of: ({ keys }) => keys },
      { heading: 'keys in several partitions', of: ({ keysInSeveralPartitions }) => keysInSeveralPartitions },
    ],
    { note: message`of ${details.records.isFull ? 'the first ' : ''}${say.counted(tally.records, 'record')} ${tally.source}` },
  );
}
