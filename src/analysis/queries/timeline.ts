import type { ConfigChange } from '../../configs/facts.ts';
import { timeOf, topicEventsOf } from '../../configs/updates.ts';
import type { HistoryRow, TimelineRow } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import type { TopicEventRow } from '../../contract/topic-event-row.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { isDefaultConfig } from '../../protocol/schema/config-verdicts.ts';
import { TOPIC } from '../../protocol/schema/enums.ts';
import { compareTimes, isAfter } from '../../request/instants.ts';
import type { Model } from '../model/model.ts';
import { chosenChanges } from '../scope/chosen-changes.ts';
import { brokerRows, type TimelineOptions } from './broker-values.ts';
import { authorOf, type ConfigOptions, causeMembers, resourceMembers, sourced } from './config-members.ts';
import { deletionMembers } from './config-writes.ts';

/** The cluster's config history and the values that each broker reported, in order of time. Rows are generated on demand. */
export function* timelineRows(model: Model, options: TimelineOptions): Generator<TimelineRow> {
  const times = knownTimes(shownChanges(options));
  const knownAt = (change: ConfigChange) => times.get(change) ?? change.notAfter;
  const changes = [...times.keys()].sort((one, other) => compareTimes(knownAt(one), knownAt(other))).reverse();
  for (const { at, rows } of brokerRows(model, options)) {
    while (changes.length > 0 && !isAfter(knownAt(changes.at(-1) as ConfigChange), at))
      yield historyRow(changes.pop() as ConfigChange, model, options);
    yield* rows;
  }
  for (const change of changes.reverse()) yield historyRow(change, model, options);
}

/** The `history` rows alone. */
export function historyRows(model: Model, options: ConfigOptions): HistoryRow[] {
  return shownChanges(options).map((change) => historyRow(change, model, options));
}

/** The creations and deletions of the topics that have `history` rows. */
export function* topicEventRows({ configs }: Model, options: ConfigOptions): Generator<TopicEventRow> {
  const changed = new Set(shownChanges(options).flatMap(({ resource }) => (resource.type === TOPIC ? resource.name : [])));
  for (const { resource, server } of changed.size === 0 ? [] : configs.inEachCluster(TOPIC)) {
    const clusterId = configs.history.servers.clusterIdOf(server);
    for (const event of changed.has(resource.name) ? topicEventsOf(resource) : []) {
      const { kind, write } = event;
      const at = timeOf(event);
      if (!options.scope.overlaps(at)) continue;
      yield {
        type: 'topic-event',
        ...resourceMembers(resource),
        ...(clusterId === null ? {} : { clusterId }),
        time: isoTime(at),
        ...options.packets.ref(at),
        isDeletion: kind === 'deletion',
        by: write && { clientId: write.client.id, client: write.endpoint, principal: write.principal },
      };
    }
  }
}

/** By when each change had happened. That is never before the previous change of its config, whose time may be on another clock. */
function knownTimes(changes: readonly ConfigChange[]): Map<ConfigChange, PacketPosition> {
  const times = new Map<ConfigChange, PacketPosition>();
  const latest = new Map<string, PacketPosition>();
  for (const change of changes) {
    const { resource, key, notAfter } = change;
    const config = JSON.stringify([resource.type, resource.name, key]);
    const before = latest.get(config);
    const time = before && isAfter(before, notAfter) ? before : notAfter;
    latest.set(config, time);
    times.set(change, time);
  }
  return times;
}

function shownChanges({ scope, onlySet }: ConfigOptions): ConfigChange[] {
  const hasOnlyDefaults = ({ resource, key, from, to }: ConfigChange) =>
    [from, to].every((state) => isDefaultConfig(resource.type, { key, ...state }));
  return chosenChanges(scope).filter((change) => !onlySet || !hasOnlyDefaults(change));
}

function historyRow(change: ConfigChange, model: Model, options: ConfigOptions): HistoryRow {
  const { by: write, edit, inherited, isSecret, conflictingRead } = change;
  const shown = (state: ConfigChange['from']) =>
    Object.assign(sourced(change.resource.type, { key: change.key, ...state }, isSecret && !options.showSecrets), { isSet: state.isSet });
  const causes = causeMembers({ by: write && edit ? [{ write, edit }] : [], inherited }, isSecret, options);
  const clusterId = model.configs.history.servers.clusterIdOf(change.server);
  return {
    type: 'history',
    broker: change.broker,
    ...resourceMembers(change.resource),
    key: change.key,
    ...(clusterId === null ? {} : { clusterId }),
    from: shown(change.from),
    to: shown(change.to),
    isSensitive: isSecret,
    notBefore: isoTime(change.notBefore),
    notAfter: isoTime(change.notAfter),
    ...causes,
    evidence: change.evidence,
    effect: change.effect,
    ...(conflictingRead && { conflictingRead: { ...shown(conflictingRead.state), time: isoTime(conflictingRead.at) } }),
    ...(change.op === 'CREATE' && write === null ? { isOfNewTopic: true } : {}),
    ...deletionMembers(write, model, options),
    ...authorOf(causes),
  };
}
