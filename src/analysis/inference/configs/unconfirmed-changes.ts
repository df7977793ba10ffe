import { groupBy } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { isAfter, isBefore, type Span } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type Broker, brokerAt, mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';

// An unconfirmed change was accepted, but a broker later reported the old value. The history of the config ignores such a change, although
// other brokers may have applied it.

const configKeyOf = ({ type, name }: Resource, key: string) => `${type} ${key} ${name}`;

/** All changes of the configs that have an unconfirmed one, in order of time. */
const changesByConfig = memoized(({ configs }) => {
  const byConfig = groupBy(configs.changes(), ({ resource, key }) => configKeyOf(resource, key));
  return new Map([...byConfig].filter(([, changes]) => changes.some(isUnconfirmed)));
});

export function isUnconfirmed({ contradictedAt }: ConfigChange): boolean {
  return contradictedAt !== null;
}

/** The last change of a config before a time, if that change is unconfirmed; otherwise null. */
export function unconfirmedChangeAt(
  model: Model,
  resource: Resource,
  key: string,
  at: PacketPosition,
  server?: Server,
): ConfigChange | null {
  const isInCluster = (change: ConfigChange) => server === undefined || mayBeOneCluster(model, change.server, server);
  const changes = changesByConfig(model).get(configKeyOf(resource, key)) ?? [];
  const lastChange = changes.findLast((change) => isBefore(change.at, at) && isInCluster(change));
  return lastChange !== undefined && isUnconfirmed(lastChange) ? lastChange : null;
}

/** Whether a broker may have used the value of an unconfirmed change during some time: it didn't report the old value in that time. */
export function mayHaveApplied(model: Model, change: ConfigChange, broker: Broker, { first, last }: Span): boolean {
  const { resource, key, from, server } = change;
  if (unconfirmedChangeAt(model, resource, key, first, server) !== change) return false;

  const isInSpan = (at: PacketPosition) => !isBefore(at, first) && !isAfter(at, last);
  const descriptions = model.configs.get(resource.type, resource.name, server)?.descriptions ?? [];
  return !descriptions.some((description) => {
    const isAtThatTime = isInSpan(description.first) || isInSpan(description.last);
    const hasOldValue = isSameValue(key, description.configs.get(key)?.value ?? null, from.value);
    return isAtThatTime && hasOldValue && brokerAt(model, description.server) === broker;
  });
}
