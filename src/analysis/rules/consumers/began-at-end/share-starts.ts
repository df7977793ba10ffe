import { groupByFields, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { sharePartitionsOf } from '../../../entities/consumers/shares.ts';
import { type Finding, findingFromRequests } from '../../../findings/rule.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { RESET_KEY, type ShareStart, startAtLogEnd } from './share-start-offsets.ts';

// The findings of `began-at-end` about share groups.

export function shareGroupsBeginningAtEnd(model: Model): Finding[] {
  const starts = sharePartitionsOf(model).flatMap((share) => startAtLogEnd(model, share) ?? []);
  return groupByFields(starts, ({ group, topic }) => [group, topic]).map(findingOf);
}

function findingOf(starts: NonEmpty<ShareStart>): Finding {
  const [{ group, topic }] = starts;
  const requests = starts.map(({ request }) => request);
  const isPolicyLatest = starts.every((start) => start.isPolicyLatest);
  const isCertain = isPolicyLatest || starts.every((start) => start.hadNoStartOffset);

  return findingFromRequests(requests, {
    title: titleOf(starts, isCertain),
    text: [
      message`share ${say.group(group)} was new in ${say.partitions(starts.map(({ partition }) => partition))}`,
      skippedRecordsSentence(starts, isCertain),
      isPolicyLatest && message`its ${say.configKey(RESET_KEY)} is latest`,
    ],
    probableCause: !isPolicyLatest && message`its ${say.configKey(RESET_KEY)}, which the capture lacks, has the default value latest`,
    action: message`if the earlier records are needed, stop the group and reset only its offsets in ${say.topic(topic)} with kafka-share-groups; it then gets the newer ones twice. For new groups, first set ${say.configKey(RESET_KEY)}=earliest`,
    about: { groups: [group], topics: [topic], configKeys: [RESET_KEY] },
    resource: topic,
    last: spanOf(starts.map(({ confirmingFetch }) => confirmingFetch)).last,
    evidence: { view: 'trace', clients: requests.map(({ client }) => client) },
  });
}

function titleOf(starts: NonEmpty<ShareStart>, isCertain: boolean): Message {
  const group = say.group(starts[0].group);
  const topic = say.topic(starts[0].topic);

  if (!isCertain) return message`share ${group} was not seen to read the earlier records of ${topic}`;
  if (starts.some(({ hadEarlierRecords }) => hadEarlierRecords)) return message`share ${group} skipped the existing records of ${topic}`;
  return message`share ${group} began at the end of ${topic}`;
}

function skippedRecordsSentence(starts: NonEmpty<ShareStart>, isCertain: boolean): Message {
  const hasOneOffset = starts.every(({ offset, isOffsetExact }) => isOffsetExact && offset === starts[0].offset);
  const position = hasOneOffset ? message`offset ${starts[0].offset}, the log end` : message`the log end`;
  const skippedCount = sumOf(starts, ({ offset, partition }) => offset - (partition.log?.logStartOffset ?? 0));
  const records = message`up to ${say.pluralize(skippedCount, 'earlier record')}${starts.length > 1 ? ' in total' : ''}`;

  if (isCertain) return message`it began at ${position}, and so skipped ${records}`;
  return message`its members in the capture began at ${position}, and missed ${records}`;
}
