import { groupByFields } from '../../../../base/collections.ts';
import type { ConfigResource } from '../../../../configs/messages/facts.ts';
import { whyIgnored } from '../../../../configs/wording/caveats.ts';
import { BROKER, STATIC_BROKER_CONFIG } from '../../../../protocol/schema/enums.ts';
import { literal, message } from '../../../../wording/message.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import type { Finding } from '../../../findings/rule.ts';
import { wereAllKeysRequested } from '../../../inference/configs/missing-keys.ts';
import type { Model } from '../../../model/model.ts';
import { changeFinding } from '../../../wording/configs/change-finding.ts';
import { keysInShort, keysMessage, resourcesInShort, resourcesMessage } from '../../../wording/configs/config-names.ts';

/** Values that brokers describe but ignore, whenever they were set. `reportedKeys` already have a finding. */
export function* ignoredValueFindings(model: Model, reportedKeys: ReadonlySet<string>): Generator<Finding> {
  const ignoredValues = [...model.configs.inEachCluster(BROKER)]
    .flatMap(({ resource }) => [...ignoredValuesOf(resource)])
    .filter(({ key }) => !reportedKeys.has(key));

  for (const values of groupByFields(ignoredValues, ({ server, source, reason }) => [clusterIdOf(model, server), source, reason])) {
    const [{ source, reason }] = values;
    const where = source === STATIC_BROKER_CONFIG ? 'in the properties file of' : 'for';
    yield {
      ...changeFinding(model, values),
      title: message`the value of ${keysInShort(values)} ${where} ${resourcesInShort(values)} has no effect`,
      cause: message`the value is ignored because ${literal(reason)}`,
      seen: [message`${resourcesMessage(values)} reported a value for ${keysMessage(values)}`],
      action:
        'If the value should apply and suits the cluster, correct the name of its key or the place where it is set. Otherwise remove it.',
    };
  }
}

function* ignoredValuesOf(resource: ConfigResource) {
  const description = resource.descriptions.findLast(wereAllKeysRequested) ?? resource.descriptions.at(-1);
  if (description === undefined) return;

  const { configs, server, first: at } = description;
  for (const entry of configs.entries) {
    const reason = whyIgnored(resource, entry, (key) => configs.get(key));
    if (reason !== null) yield { resource, key: entry.key, source: entry.source, reason, server, at, madeBy: null };
  }
}
