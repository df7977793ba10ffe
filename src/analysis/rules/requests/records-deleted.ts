import { indexed } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { flowsOf } from '../../entities/traffic.ts';
import type { Rule } from '../../findings/rule.ts';
import { elapsed } from '../../instants.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Operation } from '../../model/operations.ts';
import { blamedChanges } from './shared/blame.ts';
import { adminOperations, isTemporaryTopic, neighbours, operationFindings } from './shared/operations.ts';

/** A test creates, uses and deletes its topic within this time. */
const TRIAL_MILLIS = 60_000;

export const recordsDeleted: Rule = {
  code: 'records-deleted',
  docs: {
    what: 'Somebody deleted a topic or records of one, or forced an unclean leader election.',
    routineWhen: 'The records were no longer needed.',
    action: 'Ask whoever did it. Kafka cannot bring the records back.',
  },
  *find(cluster) {
    const losesRecords = (each: Operation) =>
      each.kind === 'topic-deleted'
        ? !isTemporaryTopic(cluster, each) && !blamedChanges(cluster).has(each) && neighbours(cluster).get(each)?.next === undefined
        : each.kind === 'records-deleted' || each.kind === 'unclean-election';
    const byDoubt = indexed(adminOperations(cluster).filter(losesRecords), (each) => mayBeTrial(cluster, each));
    for (const finding of operationFindings(cluster, byDoubt.get(false) ?? []))
      yield { ...finding, harm: { kind: 'records-lost', count: finding.count } };
    for (const finding of operationFindings(cluster, byDoubt.get(true) ?? []))
      yield { ...finding, doubt: message`the capture begins too late to tell whether it had just created that itself` };
  },
};

const flowsByTopic = derived((cluster) => indexed(flowsOf(cluster), ({ topic }) => topic));

/** A client that was already connected deleted a topic early in the capture, and nobody else is seen to use it. */
function mayBeTrial(cluster: Cluster, operation: Operation): boolean {
  const { origin } = operation;
  if (operation.kind !== 'topic-deleted' || neighbours(cluster).get(operation)?.previous !== undefined) return false;
  const isEarly = elapsed(cluster.capture.start, origin.first) < TRIAL_MILLIS && connectionOf(cluster, origin)?.attempts === 0;
  return isEarly && (flowsByTopic(cluster).get(operation.topic) ?? []).every((flow) => flow.origin.client === origin.client);
}
