import { possibleWriteOf } from '../../../configs/conclusions/causes.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import { timeOf, topicEventsOf } from '../../../configs/messages/updates.ts';
import { isUnnamedBroker } from '../../../configs/semantics/values.ts';
import type { ConfigTimelineRow, HistoryRow } from '../../../contract/rows.ts';
import { isoTime } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isDefaultConfig } from '../../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { compareTimes, isAfter } from '../../../request/instants.ts';
import type { TopicEventRow } from '../../../wording/table-rows/topic-event-row.ts';
import type { Model } from '../../model/model.ts';
import { chosenChanges } from '../../scope/chosen-changes.ts';
import { authorOf, type ConfigOptions, causeRowFields, resourceRowFields, sourcedValue } from '../shared/configs/config-fields.ts';
import { deletionRowFields } from '../shared/configs/config-writes.ts';
import { brokerRows, type TimelineOptions } from './broker-values.ts';

interface TimedChange {
  readonly change: ConfigChange;
  /** The time by which the change had certainly happened. */
  readonly happenedBy: PacketPosition;
}

/** The cluster's config history and the values that each broker reported, in order of time. Rows are generated on demand. */
export function* timelineRows(model: Model, options: TimelineOptions): Generator<ConfigTimelineRow> {
  const changes = withTimes(shownChanges(options)).sort((one, other) => compareTimes(one.happenedBy, other.happenedBy));

  // Both sequences are sorted, and are merged here. At equal times, the change comes first.
  const remainingChanges = changes.values();
  let next = remainingChanges.next().value;
  for (const { at, rows } of brokerRows(model, options)) {
    while (next !== undefined && !isAfter(next.happenedBy, at)) {
      yield historyRow(next.change, model, options);
      next = remainingChanges.next().value;
    }
    yield* rows;
  }

  while (next !== undefined) {
    yield historyRow(next.change, model, options);
    next = remainingChanges.next().value;
  }
}

/** The `history` rows alone. */
export function historyRows(model: Model, options: ConfigOptions): HistoryRow[] {
  return shownChanges(options).map((change) => historyRow(change, model, options));
}

/** The creations and deletions of the topics that have `history` rows. */
export function* topicEventRows({ configs }: Model, options: ConfigOptions): Generator<TopicEventRow> {
  const topicChanges = shownChanges(options).filter(({ resource }) => resource.type === TOPIC);
  const changedTopics = new Set(topicChanges.map(({ resource }) => resource.name));
  if (changedTopics.size === 0) return;

  for (const { resource, server } of configs.inEachCluster(TOPIC)) {
    if (!changedTopics.has(resource.name)) continue;

    const clusterId = configs.history.servers.presumedClusterIdOf(server);
    for (const event of topicEventsOf(resource)) {
      const { kind, write } = event;
      const at = timeOf(event);
      if (!options.scope.isInWindow(at)) continue;

      yield {
        type: 'topic-event',
        ...resourceRowFields(resource),
        ...(clusterId !== null && { clusterId }),
        time: isoTime(at),
        ...options.packets.ref(at),
        isDeletion: kind === 'deletion',
        by: write && { clientId: write.client.id, client: write.endpoint, principal: write.principal },
      };
    }
  }
}

/**
 * Gives each change the time by which it is sorted. That is normally `notAfter`, the latest time at which the change can have happened.
 *
 * The changes of one config arrive in their true order, but their times may come from different clocks. So that sorting keeps that order,
 * no change gets an earlier time than the previous change of its config: the times 10, 8, 12 become 10, 10, 12.
 */
function withTimes(changes: readonly ConfigChange[]): TimedChange[] {
  const latestTimes = new Map<string, PacketPosition>();
  return changes.map((change) => {
    const { resource, key, notAfter } = change;
    const configId = JSON.stringify([resource.type, resource.name, key]);
    const previousTime = latestTimes.get(configId);
    const happenedBy = previousTime && isAfter(previousTime, notAfter) ? previousTime : notAfter;
    latestTimes.set(configId, happenedBy);
    return { change, happenedBy };
  });
}

/** The changes that match the filter. With `onlySet`, a change from one default value to another is left out. */
function shownChanges({ scope, onlySet }: ConfigOptions): ConfigChange[] {
  const hasOnlyDefaults = ({ resource, key, from, to }: ConfigChange) =>
    [from, to].every((state) => isDefaultConfig(resource.type, { key, ...state }));
  return chosenChanges(scope).filter((change) => !onlySet || !hasOnlyDefaults(change));
}

function possibleWriteFields(change: ConfigChange, { configs }: Model, { packets }: ConfigOptions): Pick<HistoryRow, 'possiblyBy'> {
  const write = possibleWriteOf(configs.history, change);
  if (write === null) return {};

  const { client, endpoint, principal, server, sentAt } = write;
  return { possiblyBy: { ...packets.ref(sentAt), clientId: client.id, client: endpoint, principal, server: server.address } };
}

function unseenDefaultFields({ inheritedFrom: source }: ConfigChange): Pick<HistoryRow, 'inheritedFrom'> {
  if (source === null || source.madeBy !== null || isUnnamedBroker(source.resource)) return {};
  return { inheritedFrom: { ...resourceRowFields(source.resource), key: source.key, notAfter: isoTime(source.notAfter) } };
}

function historyRow(change: ConfigChange, model: Model, options: ConfigOptions): HistoryRow {
  const { edit, isSecret, conflictingRead } = change;
  const isHidden = isSecret && !options.showSecrets;
  const valueFields = (state: ConfigChange['from']) => {
    const value = sourcedValue(change.resource.type, { key: change.key, ...state }, isHidden);
    return Object.assign(value, { isSet: state.isSet });
  };

  const isOfNewTopic = change.op === 'CREATE' && change.madeBy === null;
  const directCauses = change.madeBy && edit ? [{ write: change.madeBy, edit }] : [];
  const causes = causeRowFields({ by: directCauses, inherited: change.writesToDefault }, isSecret, options);
  const clusterId = model.configs.history.servers.presumedClusterIdOf(change.server);

  return {
    type: 'history',
    broker: change.broker,
    ...resourceRowFields(change.resource),
    key: change.key,
    ...(clusterId !== null && { clusterId }),
    from: valueFields(change.from),
    to: valueFields(change.to),
    isSensitive: isSecret,
    notBefore: isoTime(change.notBefore),
    notAfter: isoTime(change.notAfter),
    ...causes,
    evidence: change.evidence,
    effect: change.effect,
    ...(conflictingRead && { conflictingRead: { ...valueFields(conflictingRead.state), time: isoTime(conflictingRead.at) } }),
    ...possibleWriteFields(change, model, options),
    ...unseenDefaultFields(change),
    ...(isOfNewTopic && { isOfNewTopic }),
    ...deletionRowFields(change.madeBy, model, options),
    ...authorOf(causes),
  };
}
