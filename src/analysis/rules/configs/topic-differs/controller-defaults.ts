import { groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import type { DatedValue } from '../../../../configs/history.ts';
import type { ConfigResource, ConfigWrite } from '../../../../configs/messages/facts.ts';
import { isAccepted } from '../../../../configs/messages/writes.ts';
import { isDefaultConfig } from '../../../../protocol/schema/config-verdicts.ts';
import { BROKER } from '../../../../protocol/schema/enums.ts';
import { literal, message } from '../../../../wording/message.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { evidenceOfRequests } from '../../../findings/evidence.ts';
import type { Finding } from '../../../findings/rule.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { writeFinding } from '../../../wording/configs/change-finding.ts';
import { valueWithSourceMessage } from '../../../wording/configs/config-at-incident.ts';
import { resourcesInShort, resourcesMessage } from '../../../wording/configs/config-names.ts';

/** What the controller decides if a CreateTopics request leaves it open (KIP-464, `ReplicationControlManager.createTopic`). */
interface Setting {
  /** The config that holds the default. */
  readonly key: string;
  readonly name: string;
  readonly unit: string;
  /** The members of a write's `layout` that hold the count in the request and in the response. */
  readonly inRequest: 'partitions' | 'replicas';
  readonly inResponse: 'reportedPartitions' | 'reportedReplicas';
}

const SETTINGS: readonly Setting[] = [
  { key: 'num.partitions', name: 'partition count', unit: 'partition', inRequest: 'partitions', inResponse: 'reportedPartitions' },
  { key: 'default.replication.factor', name: 'replication factor', unit: 'replica', inRequest: 'replicas', inResponse: 'reportedReplicas' },
];

interface BrokerValue {
  readonly resource: ConfigResource;
  readonly state: DatedValue;
}

/** A new topic got `count` partitions or replicas, which is not what the broker's config says. */
interface Mismatch {
  readonly write: ConfigWrite;
  readonly count: number;
  readonly broker: BrokerValue;
}

/** The new topics that got the controller's default, although another value was set for a broker. */
export function controllerDefaultFindings(model: Model): Finding[] {
  const acceptedWrites = model.configs.writes().filter(isAccepted);
  return SETTINGS.flatMap((setting) => {
    const mismatches = acceptedWrites.flatMap((write) => mismatchOf(model, write, setting) ?? []);
    const groups = groupByFields(mismatches, ({ write, count, broker }) => [
      clusterIdOf(model, write.server),
      write.client.serial,
      count,
      broker.state.value,
    ]);
    return groups.map((group) => findingOf(model, group, setting));
  });
}

function mismatchOf(model: Model, write: ConfigWrite, setting: Setting): Mismatch | null {
  const { layout } = write;
  if (layout === null) return null;

  const isLeftToController = layout[setting.inRequest] === null;
  const count = layout[setting.inResponse];
  if (!isLeftToController || count === null) return null;

  const broker = brokerValue(model, write, setting.key);
  if (broker === null || Number(broker.state.value) === count) return null;
  return { write, count, broker };
}

/**
 * The value of a config at the broker that got the request or, if that is unknown, at another broker of the cluster. Null if no broker's
 * value is known, or if the value is only Kafka's built-in default.
 */
function brokerValue({ configs }: Model, { server, sentAt }: ConfigWrite, key: string): BrokerValue | null {
  for (const resource of [configs.ofBrokerAt(server), ...configs.resources(BROKER)]) {
    const state = resource && configs.valueAt(resource, key, sentAt, server);
    if (state) return isDefaultConfig(BROKER, { key, ...state }) ? null : { resource, state };
  }
  return null;
}

function findingOf(model: Model, mismatches: NonEmpty<Mismatch>, { key, name, unit }: Setting): Finding {
  const [{ write, count, broker }] = mismatches;
  const writes = mismatches.map((each) => each.write);
  const keyName = say.configKey(key);
  const amount = say.pluralize(count, unit);

  return {
    ...writeFinding(model, writes, [key]),
    title: message`${resourcesInShort(writes)} got ${amount} from the controller's ${keyName}, not the broker's ${Number(broker.state.value)}`,
    text: [
      message`${say.actor(write)} created ${resourcesMessage(writes)} without a ${literal(name)}, and got ${amount}`,
      message`for such a request, the controller uses its own ${keyName}`,
      message`for ${resourcesMessage([broker])}, ${keyName} was ${valueWithSourceMessage(broker.resource, key, broker.state)}, which counts only for automatically created topics`,
    ],
    action: message`name the ${literal(name)} when you create topics, or set ${keyName} on the controllers and restart them one at a time. Existing topics keep what they have`,
    evidence: evidenceOfRequests(write),
  };
}
