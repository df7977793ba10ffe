import { groupByFields } from '../../base/collections.ts';
import { countText } from '../../base/text/quantities.ts';
import { numberAt } from '../../protocol/decode/content.ts';
import { ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { mentionsOf } from '../../protocol/decode/mentions.ts';
import { auxAt, fieldsNamed, NO_ENTRY, nodeAt } from '../../protocol/decode/walk.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import { LOG_END } from '../lag.ts';
import type { Context, Phrase, Phrases } from './description.ts';
import { subjectText } from './fields.ts';
import { clauses, dateText, joined, partitionsText, shortList } from './words.ts';

/** The names of the special timestamps -1, -2 and so on (`ListOffsetsRequest.java`). */
const TIMES = ['latest', 'earliest', 'max timestamp', 'earliest local', 'latest tiered', 'earliest pending upload'];

/** Requests that look up or move offsets, apart from commits. */
export const offsetPhrases: Phrases = {
  ListOffsetsRequest: ({ isolationLevel }, context) => ({
    ...valuesPhrase(context, ['timestamp'], (time) => TIMES[-1 - time] ?? `at ${dateText(time)}`),
    detail: isolationLevel === 1 ? 'read_committed' : '',
  }),
  ListOffsetsResponse: (_, context) => valuesPhrase(context, ['offset', 'oldStyleOffsets']),
  OffsetFetchRequest: (_, context) => subjectText(context),
  OffsetFetchResponse: (_, context) => valuesPhrase(context, ['committedOffset']),
  OffsetForLeaderEpochRequest: (_, context) => valuesPhrase(context, ['leaderEpoch'], (epoch) => `epoch ${epoch}`),
  OffsetForLeaderEpochResponse: (_, context) => valuesPhrase(context, ['endOffset'], (offset) => `ends @${offset}`),
  DescribeShareGroupOffsetsResponse: ({ groups }, { say }) => {
    const texts = groups.flatMap(({ groupId, topics }) =>
      topics.flatMap(({ topicName, partitions }) =>
        partitions.map(({ partitionIndex, startOffset, lag = -1 }) => {
          const name = joined(' ', groups.length > 1 && say.group(groupId), `${say.topic(topicName)}-${partitionIndex}`);
          return clauses(`${name} ${startOffset < 0 ? 'no offset' : `starts @${startOffset}`}`, lag >= 0 && `lag ${countText(lag)}`);
        }),
      ),
    );
    return shortList(texts, String, '; ') || 'no partitions';
  },
  DeleteRecordsRequest: (_, context) =>
    valuesPhrase(context, ['offset'], (offset) => `before ${offset < 0 ? `the ${LOG_END}` : `@${offset}`}`),
  DeleteRecordsResponse: (_, context) => valuesPhrase(context, ['lowWatermark'], (offset) => `starts @${offset}`),
};

/** One number for each partition: `orders-0 @5, orders-[1,2] no offset`. */
function valuesPhrase(
  { message, say, decoded: { request } }: Context,
  fields: readonly string[],
  textOf = (offset: number) => (offset < 0 ? 'no offset' : `@${offset}`),
): Phrase {
  const numberIn = (field: number): number => {
    if (field === NO_ENTRY) return -1;
    const { kind } = nodeAt(message, field);
    if (kind === Kind.array) return auxAt(message, field) > 0 ? numberAt(message, field + ENTRY_WORDS) : -1;
    return kind === Kind.int64 ? numberAt(message, field) : auxAt(message, field);
  };
  const values = mentionsOf(message).partitions.map(({ resource, partition, struct }) => {
    const [field = NO_ENTRY] = fieldsNamed(message, struct, fields);
    return { topic: resource === null ? '' : say.name(resource), partition, value: numberIn(field) };
  });
  const alike = groupByFields(
    values.sort((a, b) => a.partition - b.partition),
    ({ topic, value }) => `${value} ${topic}`,
  );
  const [only, other] = alike;
  const isOfAllAsked = request !== null && message !== request && mentionsOf(request).partitions.length === values.length;
  if (only !== undefined && other === undefined && isOfAllAsked) return { text: textOf(only[0].value), lacksOffset: only[0].value < 0 };
  const text = shortList(alike, (same) =>
    joined(
      ' ',
      partitionsText(
        same[0].topic,
        same.map(({ partition }) => partition),
      ),
      textOf(same[0].value),
    ),
  );
  return { text: text || 'no partitions' };
}
