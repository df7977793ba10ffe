import { groupByFields } from '../../../../base/collections.ts';
import type { ConfigChange } from '../../../../configs/levels/change.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { senderKeyOf } from '../../../inference/configs/change-events.ts';
import { isKeyMissing } from '../../../inference/configs/missing-keys.ts';
import { replicasAfter } from '../../../inference/configs/read-back.ts';
import type { Model } from '../../../model/model.ts';
import { changeFinding } from '../../../wording/configs/change-finding.ts';
import { findingOfContradicted, mayBeUndoneUnseen } from './contradicted-changes.ts';
import { ignoredGroupConfigFindings } from './ignored-group-configs.ts';
import { findingOfIgnored, findingOfMissing, misplacementOf } from './ignored-keys.ts';
import { ignoredValueFindings } from './ignored-values.ts';

export const changeWithoutEffect: Rule = {
  code: 'change-without-effect',
  docs: {
    title: 'Config change ignored or not confirmed',
    what:
      'A config change was accepted, but a later description lacks the key, or still has the old value after more than 10 seconds. ' +
      'Such a change may still apply. The finding also reports keys and values that brokers accept but ignore.',
    causes: [
      'The key belongs to topics or clients, and was set on brokers.',
      'The value is set where brokers do not read it, such as a throttle in server.properties.',
      'A group config is for another protocol, such as consumer.session.timeout.ms on a group with the classic protocol.',
      'A request outside the capture undid the change.',
      'The broker lags behind the controller.',
      'A managed service or another implementation of Kafka ignores the key.',
    ],
    routineWhen: 'A plugin reads the key, a managed service hides it, or a request outside the capture restored the value.',
    action:
      "Check the key's name and where it belongs. Before setting the right key on brokers, check that the value suits every topic " +
      "without an override. If the key is right, check the broker's log and metadata lag, and whether a reconciler or a managed " +
      'service overrides it.',
  },
  *find(model) {
    // The values that a new topic did not get are left to the rule `topic-differs`.
    const notApplied = model.configs.changes().filter(({ effect, op }) => effect === 'not-applied' && op !== 'CREATE');
    const reportedKeys = new Set(notApplied.map(({ key }) => key));

    yield* notAppliedFindings(model, notApplied);
    yield* missingKeyFindings(model);
    yield* ignoredValueFindings(model, reportedKeys);
    yield* ignoredGroupConfigFindings(model);
  },
};

/** Changes after which a broker kept the old value, and changes to keys that brokers are known to ignore. */
function* notAppliedFindings(model: Model, notApplied: readonly ConfigChange[]): Generator<Finding> {
  const groups = groupByFields(notApplied, (change) => {
    // A finding names where a misplaced key belongs, such as "a topic config". For any other key, it names the old value.
    const namedDetail = misplacementOf(change) ?? change.from.value;
    return [senderKeyOf(model, change), change.key, namedDetail, change.to.isSet];
  });

  for (const changes of groups) {
    const [first] = changes;
    const wasOldValueSeenLater = first.contradictedAt !== null;
    yield {
      ...changeFinding(model, changes),
      ...(wasOldValueSeenLater ? findingOfContradicted(changes, model) : findingOfIgnored(changes)),
      harm: countsAsFailure(model, first) ? { kind: 'failed', count: changes.length } : null,
    };
  }
}

function countsAsFailure(model: Model, change: ConfigChange): boolean {
  // A change without a request is an old entry in the metadata log, and nobody is waiting for it to take effect.
  if (change.madeBy === null) return false;
  // The change may have worked, and been undone while the capture was interrupted.
  return !mayBeUndoneUnseen(model, change);
}

/** Accepted keys that a later DescribeConfigs response lacks. */
function missingKeyFindings(model: Model): Finding[] {
  // Redpanda's `replication.factor` shows its effect only as a new replica count in Metadata.
  const isConfirmedByMetadata = (change: ConfigChange) => replicasAfter(change, model) !== null;
  const missing = model.configs.changes().filter((change) => isKeyMissing(change, model) && !isConfirmedByMetadata(change));
  const groups = groupByFields(missing, (change) => [senderKeyOf(model, change), change.op === 'CREATE', misplacementOf(change)]);
  return groups.map((changes) => ({ ...changeFinding(model, changes), ...findingOfMissing(changes) }));
}
