import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../../request/instants.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { type Topic, topicAt } from '../../../entities/topics/topics.ts';
import type { Sentences } from '../../../findings/rule.ts';
import type { RecordTally } from '../../../model/details/record-counts.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { omittedSection } from '../empty-sections.ts';

/** How many records lack a key or a value, and how many distinct keys there are. */
export function keySection(facts: ScopeFacts, topic: Topic): Section {
  const tally = tallyOf(facts, topic);
  if (tally === undefined) return omittedSection('Keys and values');

  const hasReachedLimit = facts.details.records.isFull;
  const includesAcksZero = tally.source === 'written' && topic.traffic.some(({ acks }) => acks === 0);
  // For example, "the first 1,000 records written" or "20 records read". Only a limited number of records is inspected.
  const records = message`${hasReachedLimit ? 'the first ' : ''}${say.pluralize(tally.records, 'record')} ${tally.source}`;

  const clauses = [
    message`${records}${includesAcksZero ? ' or sent with acks=0' : ''}`,
    missingContentText(tally),
    distinctKeysText(tally),
  ];
  return { title: 'Keys and values', note: say.joined('; ', ...clauses.filter(({ length }) => length > 0)) };
}

/** The counts over the records that were written, or else over those that were read. */
function tallyOf({ model, details }: ScopeFacts, topic: Topic): RecordTally | undefined {
  const tallies = [...details.records.tallies.values()].filter(
    (each) => topicAt(model, each.topic, each.server) === topic && each.records > 0,
  );
  return tallies.find(({ source }) => source === 'written') ?? tallies[0];
}

/** `3 have no key, 1 has a null value` */
function missingContentText(tally: RecordTally): Message {
  const clause = (count: number, property: string) => {
    if (count === 0) return null;
    if (count === 1) return message`1 has ${literal(property)}`;
    return message`${count === tally.records ? 'all' : say.number(count)} have ${literal(property)}`;
  };

  return say.joined(
    ', ',
    tally.withoutKey === tally.records ? literal('none has a key') : clause(tally.withoutKey, 'no key'),
    clause(tally.nullValues, 'a null value'),
    clause(tally.emptyValues, 'an empty value'),
  );
}

function distinctKeysText(tally: RecordTally): Message {
  return say.joined(
    ', and ',
    tally.keys > 0 && message`they have ${say.pluralize(tally.keys, 'distinct key')}`,
    tally.keyMoves.length > 0 && message`${say.pluralize(tally.keyMoves.length, 'key')} occurred in more than one partition`,
  );
}

/**
 * How many keys were written to another partition after partitions were added at `since`. Keys that had moved even before show that the
 * new partition count isn't the cause.
 */
export function movedKeySentences(facts: ScopeFacts, topic: Topic, since: PacketPosition): Sentences {
  const tally = tallyOf(facts, topic);
  if (tally?.source !== 'written') return [];

  // `keyMoves` has one time for each key that occurs in several partitions: when the key was first seen in a second partition.
  const movedCount = tally.keyMoves.filter((at) => isAfter(at, since)).length;
  const earlierCount = tally.keyMoves.length - movedCount;
  if (movedCount === 0) return [];

  const hasReachedLimit = facts.details.records.isFull;
  const keys = message`${say.number(movedCount)} of the ${say.pluralize(tally.keys, 'key')} ${hasReachedLimit ? 'that were inspected' : 'in the capture'}`;
  return [
    message`after that, ${keys} moved to another partition, and Kafka keeps no order between partitions`,
    earlierCount > 0 && message`${say.pluralize(earlierCount, 'key')} had been in several partitions even before`,
  ];
}
