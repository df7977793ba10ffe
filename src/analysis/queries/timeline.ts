import type { HistoryRow, TimelineRow } from '../../printed/rows.ts';
import { isoTime } from '../../printed/time.ts';
import { DEFAULT_CONFIG } from '../../schema/enums.ts';
import { isAfter } from '../instants.ts';
import type { Cluster } from '../model/cluster.ts';
import type { ConfigChange } from '../model/configs/facts.ts';
import { brokerRows, type TimelineOptions } from './broker-values.ts';
import { type ConfigOptions, causeMembers, resourceMembers, sourced } from './config-members.ts';

/** The cluster's history and what each broker reported, in order of time. Each row is made when it is asked for. */
export function* timelineRows(cluster: Cluster, options: TimelineOptions): Generator<TimelineRow> {
  const changes = chosenChanges(cluster, options).reverse();
  for (const { at, rows } of brokerRows(cluster, options)) {
    while (changes.length > 0 && !isAfter((changes.at(-1) as ConfigChange).notAfter, at))
      yield historyRow(changes.pop() as ConfigChange, cluster, options);
    yield* rows;
  }
  for (const change of changes.reverse()) yield historyRow(change, cluster, options);
}

/** The `history` rows alone. */
export function historyRows(cluster: Cluster, options: ConfigOptions): HistoryRow[] {
  return chosenChanges(cluster, options).map((change) => historyRow(change, cluster, options));
}

function chosenChanges({ configs }: Cluster, { choice, onlySet }: ConfigOptions): ConfigChange[] {
  return configs.changes().filter(({ resource, key, from, to, isChosen, evidence }) => {
    if (choice && !(choice.resource(resource.type, resource.name) && choice.key(key))) return false;
    if (onlySet && from.source === DEFAULT_CONFIG && to.source === DEFAULT_CONFIG) return false;
    // A request that the filter left out still shows where it gave a value that the chosen responses have.
    return isChosen || evidence.includes('described');
  });
}

function historyRow(change: ConfigChange, { configs }: Cluster, options: ConfigOptions): HistoryRow {
  const { by: write, edit, inherited, isSecret } = change;
  const isHidden = isSecret && !options.showSecrets;
  const clusterId = configs.history.servers.clusterIdOf(change.server);
  return {
    type: 'history',
    broker: change.broker,
    ...resourceMembers(change.resource),
    key: change.key,
    ...(clusterId === null ? {} : { clusterId }),
    from: sourced(change.from, isHidden),
    to: sourced(change.to, isHidden),
    notBefore: isoTime(change.notBefore),
    notAfter: isoTime(change.notAfter),
    ...causeMembers({ by: write && edit ? [{ write, edit }] : [], inherited }, isSecret, options),
    evidence: change.evidence,
    effect: change.effect,
  };
}
