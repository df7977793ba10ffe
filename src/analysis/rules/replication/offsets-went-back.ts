import type { NonEmpty } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { possibleLossesOf, type RecordLoss } from '../../entities/replication/losses.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { lossEvents } from '../../inference/replication/loss-events.ts';
import * as say from '../../names/say.ts';
import { factsOf, lossFinding, recordsAtOffsets, sentencesByPartition } from '../../wording/replication/loss-finding.ts';

export const offsetsWentBack: Rule = {
  code: 'offsets-went-back',
  docs: {
    title: 'Offsets went back',
    what:
      'A partition continued below offsets that a broker had acknowledged, but the capture does not prove that records were lost. ' +
      'These records are not counted as lost.',
    causes: [
      'The topic was deleted and created again.',
      'A leader change or a restart that the capture does not show lost the records.',
      'The producer timed out, and wrote the records again in a part of the traffic that the capture lacks.',
    ],
    routineWhen: 'The topic was created again on purpose.',
    action:
      "Look for a deletion of the topic or an election in the controller's log. If there was no deletion, check whether the records are in the topic.",
  },
  // A loss is a range of acknowledged records that a partition no longer has. Its `doubt` says why that may be harmless: the producer may
  // have sent the records again, or the topic may have been created again. All losses of one event have the same doubt.
  find: (model) =>
    lossEvents(possibleLossesOf(model)).map((losses) =>
      losses[0].doubt === 'retry' ? findingOfPossibleRetry(losses) : findingOfPossibleNewTopic(losses),
    ),
};

function findingOfPossibleNewTopic(losses: NonEmpty<RecordLoss>): Finding {
  const { topicNames, acknowledgmentSentence, continuationSentence } = factsOf(losses);
  return lossFinding(losses, {
    title: message`the offsets of ${topicNames} went back`,
    text: [
      acknowledgmentSentence,
      ...sentencesByPartition(
        losses,
        // `leadership.to` is the offset that the log had reached at the leader that acknowledged the records.
        (partition, [{ leadership, truncatedAt }]) => message`${partition} went back from offset ${leadership.to} to ${truncatedAt}`,
      ),
      continuationSentence,
      message`the capture does not prove that a restart or an unclean election caused this`,
      message`the topic may have been deleted and created again, or the records may have been lost`,
    ],
  });
}

function findingOfPossibleRetry(losses: NonEmpty<RecordLoss>): Finding {
  const { topicNames, count, acksSetting, acknowledgmentSentence, continuationSentence } = factsOf(losses);
  return lossFinding(losses, {
    title: message`${topicNames} may have lost ${say.pluralize(count, 'record')} written with ${acksSetting}`,
    text: [
      acknowledgmentSentence,
      ...sentencesByPartition(losses, (partition, itsLosses) => message`${partition} was truncated below ${recordsAtOffsets(itsLosses)}`),
      continuationSentence,
      message`the response was late, so the producer may have written them again in traffic that the capture lacks`,
    ],
  });
}
