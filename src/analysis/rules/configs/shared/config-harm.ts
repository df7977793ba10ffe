import { indexed } from '../../../../printed/grouped.ts';
import { configKey, topicKeyOf } from '../../../../schema/config-keys.ts';
import { DYNAMIC_DEFAULT_BROKER_CONFIG, TOPIC } from '../../../../schema/enums.ts';
import { elapsed } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { type ConfigChange, MAX_LAG_MILLIS } from '../../../model/configs/facts.ts';
import { canonical, isSameValue, listItems } from '../../../model/configs/values.ts';
import { likelyName, positionsOf } from '../../consumers/shared/consumers.ts';
import { blamedChanges, fixingChanges } from '../../requests/shared/blame.ts';
import type { Changes } from './config-changes.ts';

/** The changes that somebody made to an existing resource during the capture, and that may have had an effect. */
export const alterations = derived((cluster) =>
  cluster.configs.changes().filter((change) => {
    const { by, op, effect, inherited, from, to, at, previous, next } = change;
    if (op === 'CREATE' || effect === 'none' || effect === 'not-applied' || inherited.length > 0) return false;
    if (by !== null) return true;
    const isDynamic = [from, to].some(({ isSet, source }) => isSet || source === DYNAMIC_DEFAULT_BROKER_CONFIG);
    // An address that keeps going back and forth has several clusters behind it.
    const alternates =
      [previous?.previous, next?.next, previous && next].some((other) => other?.by === null) &&
      (change.isUndo || next?.isUndo || previous?.isUndo);
    // A broker that starts fetches the metadata log from long ago.
    return effect === 'changed' && isDynamic && !alternates && !(elapsed(at, cluster.capture.start) > MAX_LAG_MILLIS);
  }),
);

function topicKey({ resource, key }: ConfigChange): string | null {
  return resource.type === TOPIC ? key : topicKeyOf(key);
}

/** Twice the default of `log.retention.check.interval.ms`. */
export const DELETION_MILLIS = 600_000;

const resetsByTopic = derived((cluster) =>
  indexed(
    positionsOf(cluster).filter(({ reset }) => reset !== null),
    ({ topic }) => likelyName(cluster, topic),
  ),
);

/** Consumers of the topic fell out of range soon after a change, and none before. */
function overtookConsumers({ resource, at }: ConfigChange, cluster: Cluster): boolean {
  const delays =
    resetsByTopic(cluster)
      .get(resource.name)
      ?.map(({ reset }) => elapsed(at, reset?.origin.last ?? null)) ?? [];
  return delays.every((millis) => millis > 0) && delays.some((millis) => millis < DELETION_MILLIS);
}

/** Whether records will be deleted sooner. Retention doesn't apply to a topic that is only compacted (`UnifiedLog.deleteOldSegments`). */
export function cutsRetention(change: ConfigChange, cluster: Cluster): boolean {
  const { resource, from, to, isUndo } = change;
  const key = topicKey(change);
  const usual = key === 'retention.ms' || key === 'retention.bytes' ? configKey(TOPIC, key)?.default : null;
  // kafka-configs doesn't read the value that it replaces.
  if (isUndo || !usual || !to.value || !(from.value || overtookConsumers(change, cluster))) return false;
  const limit = (value: string) => (Number(value) < 0 || Number(value) >= 2 ** 63 ? Number.POSITIVE_INFINITY : Number(value));
  const deletes = (at?: ConfigChange['at']) =>
    listItems(cluster.configs.valueAt(resource, 'cleanup.policy', at, change.server)?.value ?? 'delete').includes('delete');
  return limit(to.value) < limit(from.value || usual) && (resource.type !== TOPIC || deletes(change.notAfter) || deletes());
}

/** How a change endangers records; null if it doesn't, or only undoes the one before. */
export function riskOf(change: ConfigChange, cluster: Cluster) {
  const [from, to] = [change.from.value, change.to.value].map((value) => (value === null ? null : canonical(value)));
  if (change.isUndo || fixingChanges(cluster).has(change) || !to) return null;
  const gains = (policy: string) => typeof from === 'string' && !listItems(from).includes(policy) && listItems(to).includes(policy);
  switch (topicKey(change)) {
    case 'min.insync.replicas':
      return Number(to) < Number(from) ? 'acks=all writes are acknowledged with fewer copies' : null;
    case 'unclean.leader.election.enable':
      return to === 'true' && from !== to ? 'an out-of-sync replica may become leader, which loses records' : null;
    // Kafka accepts this only with `remote.log.delete.on.disable` (KIP-950).
    case 'remote.storage.enable':
      return from === 'true' && to === 'false' ? 'the segments in remote storage will be deleted' : null;
    case 'cleanup.policy':
      if (gains('delete')) return 'retention will now delete old records, even the latest of a key';
      return gains('compact') ? 'compaction will keep only the latest record of each key' : null;
    default:
      return null;
  }
}

/** Whether a change broke requests, or endangers records. */
export function isHarmful(change: ConfigChange, cluster: Cluster): boolean {
  return blamedChanges(cluster).has(change) || cutsRetention(change, cluster) || riskOf(change, cluster) !== null;
}

/** Two clients that undo each other once may have agreed on it. */
const MIN_FIGHT_CHANGES = 4;

/** Series of changes in which two clients take turns, and one of them keeps restoring its value. */
export const conflictingWrites = derived((cluster): Changes[] => {
  const found: Changes[] = [];
  const taken = new Set<ConfigChange>();
  const idOf = (change: ConfigChange | undefined) =>
    change?.by && JSON.stringify([change.by.client.id, change.by.client.host, change.by.principal]);
  for (const first of alterations(cluster)) {
    if (first.by === null || first.next === null || taken.has(first)) continue;
    const turns: [ConfigChange, ...ConfigChange[]] = [first];
    for (let next: ConfigChange | null = first.next; next?.by; next = next.next) {
      if (idOf(next) === idOf(turns.at(-1)) || (turns.length > 1 && idOf(next) !== idOf(turns.at(-2)))) break;
      turns.push(next);
    }
    if (turns.length < MIN_FIGHT_CHANGES) continue;
    for (const turn of turns) taken.add(turn);
    const restores = ({ to }: ConfigChange, index: number) => to.isSet === false || isSameValue(to.value, turns[index]?.to.value ?? null);
    if (turns.slice(2).some(restores)) found.push(turns);
  }
  return found;
});
