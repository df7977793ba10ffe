import type { NonEmpty } from '../../../base/collections.ts';
import { elapsed, isKnownBefore } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { operationsOnTopic } from '../../entities/operations.ts';
import { wasOutsideIsr } from '../../entities/replication/failovers.ts';
import { lossesOf, type RecordLoss } from '../../entities/replication/losses.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { lossEvents } from '../../inference/replication/loss-events.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientSetting } from '../../wording/client-settings.ts';
import { factsOf, lossFinding, recordsAtOffsets, sentencesByPartition } from '../../wording/replication/loss-finding.ts';
import { joinSentences } from '../../wording/sentences.ts';

// This rule has no `causedBy`, because a loss would then be listed as a symptom of its leader change, which is only a notice.
export const recordsLost: Rule = {
  code: 'records-lost',
  docs: {
    title: 'Acknowledged records lost',
    what:
      'A broker acknowledged records, and later the log was truncated below them, or other records got their offsets. ' +
      'The count is a lower bound. Records are not counted if a retry wrote them again, or if their producer disconnected before the acknowledgment.',
    causes: [
      'The producer uses acks=1, and the leader changed before its followers had the records.',
      'A replica that was not in the ISR became the leader in an unclean election.',
      'All in-sync replicas crashed before they had flushed the records to disk.',
    ],
    routineWhen: 'The producer uses acks=1 on purpose, and its data may have gaps after a leader change.',
    action:
      'Set acks=all in the producer, and min.insync.replicas=2 on a topic with three replicas. Writes then fail while the ISR is ' +
      'smaller than that. Keep unclean.leader.election.enable false. Resend the lost records only if consumers tolerate late and ' +
      'repeated records: in a compacted topic, they overwrite newer values. The suggested command may print others too, so resend ' +
      'only the named offsets.',
  },
  find: (model) => lossEvents(lossesOf(model)).map((losses) => findingOf(model, losses)),
};

function findingOf(model: Model, losses: NonEmpty<RecordLoss>): Finding {
  const { topics, topicNames, count, acksSetting, acknowledgmentSentence } = factsOf(losses);
  const { prevention, ...explanation } = explain(model, losses);
  const lostRecords = message`${topics.length > 1 ? 'a total of ' : ''}at least ${say.pluralize(count, 'acknowledged record')}`;

  return lossFinding(losses, {
    title: message`${topicNames} lost ${lostRecords} written with ${acksSetting}`,
    ...explanation,
    impact: joinSentences(
      ...sentencesByPartition(losses, (partition, itsLosses) => message`${partition} lost ${recordsAtOffsets(itsLosses)}`),
    ),
    more: [acknowledgmentSentence],
    action: joinSentences(
      prevention,
      message`resend the records at the named offsets only if consumers tolerate late and repeated records`,
    ),
    harm: { kind: 'records-lost', count },
  });
}

/** Why the records were lost, and how to prevent that next time. */
function explain(
  model: Model,
  losses: NonEmpty<RecordLoss>,
): Pick<Finding, 'cause' | 'seen' | 'probableCause'> & { readonly prevention: Message } {
  const [{ acks, partition, laterLeader, proof }] = losses;
  const { continuationSentence, newLeaders } = factsOf(losses);
  const hasLeaderChanged = newLeaders.length > 0;
  const minIsrAdvice = message`with three replicas, also set min.insync.replicas=2 (writes then fail if two are out of sync)`;

  const election = hasLeaderChanged ? forcedElection(model, losses) : undefined;
  if (election !== undefined) {
    return {
      cause: message`${say.actor(election.request)} forced an unclean leader election for ${say.topic(election.topic)}`,
      seen: [continuationSentence],
      prevention: message`next time, bring back the last leader instead of forcing an election, if the partition can stay offline that long`,
    };
  }

  if (acks === 1) {
    const clients = losses.map(({ request }) => request.client);
    return {
      cause: message`${continuationSentence}. With acks=1, a leader acknowledges records before its followers have them`,
      seen: [],
      prevention: message`set ${clientSetting(model, clients, 'acks=all')} in ${say.clientsInBrief(clients)}; ${minIsrAdvice}`,
    };
  }

  if (!hasLeaderChanged) return { seen: [continuationSentence], prevention: message`keep more copies of the records: ${minIsrAdvice}` };

  // With acks=all, every member of the ISR had the records, so a leader without them was not a member.
  const wasSeenOutsideIsr = wasOutsideIsr(model, partition, laterLeader, proof);
  return {
    seen: [
      continuationSentence,
      wasSeenOutsideIsr && message`${say.broker(laterLeader)} was not in the last ISR that the capture shows before that`,
    ],
    probableCause: message`the leader election was unclean`,
    prevention: message`check that unclean.leader.election.enable is false; a partition then stays offline until an in-sync replica is back`,
  };
}

/**
 * An ElectLeaders request between the former leader's last write and the exchange that proves the loss. It may seem to come a little after
 * that exchange, because the clocks of two captures may differ.
 */
function forcedElection(model: Model, losses: readonly RecordLoss[]) {
  for (const { partition, leadership, proof } of losses) {
    const election = operationsOnTopic(model, partition.topic, 'unclean-election').find(({ request }) => {
      const isAfterLastWrite = isKnownBefore(leadership.lastRequest.sentAt, request.answeredAt);
      const millisAfterProof = elapsed(proof.answeredAt, request.sentAt);
      return isAfterLastWrite && millisAfterProof < PROPAGATION_MILLIS;
    });
    if (election !== undefined) return { request: election.request, topic: partition.topic };
  }
  return undefined;
}
