import { groupByFields } from '../../../../base/collections.ts';
import type { ConfigWrite } from '../../../../configs/facts.ts';
import { isAccepted } from '../../../../configs/writes.ts';
import { isDefaultConfig } from '../../../../protocol/schema/config-verdicts.ts';
import { BROKER } from '../../../../protocol/schema/enums.ts';
import { literal, message } from '../../../../wording/message.ts';
import { clusterIdOf } from '../../../entities/brokers.ts';
import { requestsLike } from '../../../findings/evidence.ts';
import type { Finding } from '../../../findings/rule.ts';
import { resourcesInShort, resourcesMessage } from '../../../findings/wording/config-changes.ts';
import { sourcedMessage } from '../../../findings/wording/config-values.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { writeFinding } from './change-finding.ts';

/** What the controller decides if a CreateTopics request leaves it open (KIP-464, `ReplicationControlManager.createTopic`). */
const DEFAULTS = [
  { key: 'num.partitions', setting: 'partition count', noun: 'partition', asked: 'partitions', given: 'givenPartitions' },
  { key: 'default.replication.factor', setting: 'replication factor', noun: 'replica', asked: 'replicas', given: 'givenReplicas' },
] as const;

/** The new topics that got the controller's default, although another value was set for a broker. */
export function controllerDefaultFindings(model: Model): Finding[] {
  const creations = model.configs.writes().filter((write) => write.layout !== null && isAccepted(write));
  return DEFAULTS.flatMap(({ key, setting, noun, asked, given }) => {
    const differing = creations.flatMap((write) => {
      const count = write.layout?.[asked] === null ? write.layout[given] : null;
      const broker = count === null ? null : brokerValue(model, write, key);
      return count === null || broker === null || Number(broker.state.value) === count ? [] : { write, count, broker };
    });
    const groups = groupByFields(differing, ({ write, count, broker }) => [
      [clusterIdOf(model, write.server), write.client.serial],
      [count, broker.state.value],
    ]);
    return groups.map((alike): Finding => {
      const [{ write, count, broker }] = alike;
      const writes = alike.map((each) => each.write);
      const name = say.configKey(key);
      const got = say.pluralize(count, noun);
      return {
        ...writeFinding(model, writes, [key]),
        title: message`${resourcesInShort(writes)} got ${got} from the controller's ${name}, not the broker's ${Number(broker.state.value)}`,
        text: [
          message`${say.actor(write)} created ${resourcesMessage(writes)} without a ${literal(setting)}, and got ${got}`,
          message`for such a request, the controller uses its own ${name}`,
          message`for ${resourcesMessage([broker])}, ${name} was ${sourcedMessage(broker.resource, key, broker.state)}, which counts only for automatically created topics`,
        ],
        action: message`name the ${literal(setting)} when you create topics, or set ${name} on the controllers and restart them one at a time. Existing topics keep what they have`,
        evidence: requestsLike(write),
      };
    });
  });
}

/** The value at the broker that got the request, or else at another one of its cluster. Null if it is unknown, or if nobody set it. */
function brokerValue({ configs }: Model, { server, sentAt }: ConfigWrite, key: string) {
  for (const resource of [configs.ofBrokerAt(server), ...configs.resources(BROKER)]) {
    const state = resource && configs.valueAt(resource, key, sentAt, server);
    if (state) return isDefaultConfig(BROKER, { key, ...state }) ? null : { resource, state };
  }
  return null;
}
