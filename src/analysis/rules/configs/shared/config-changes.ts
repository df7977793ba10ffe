import type { Resource } from '../../../../decode/resources.ts';
import { grouped, unique } from '../../../../printed/grouped.ts';
import { type Message, message, plain, typed } from '../../../../printed/message.ts';
import { codeName, resourceTypes, TOPIC } from '../../../../schema/enums.ts';
import { configQuantity } from '../../../../text/config-values.ts';
import { topicAt } from '../../../entities/topics.ts';
import { type Finding, sentBy } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import * as see from '../../../findings/see.ts';
import { elapsed, isAfter } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { isAccepted, isCreation, replacesAll } from '../../../model/configs/causes.ts';
import type { ConfigChange, ConfigWrite } from '../../../model/configs/facts.ts';
import { canonical, isSameValue } from '../../../model/configs/values.ts';

export type Changes = readonly [ConfigChange, ...ConfigChange[]];

/** Values that read well without quotes. */
const WORD =
  /^(-?\d{1,19}(\.\d+)?|true|false|((compact|delete),?)+|none|gzip|snappy|lz4|zstd|producer|uncompressed|CreateTime|LogAppendTime)$/;
const MAX_SHOWN_LENGTH = 80;

/** A value in the unit that its key names: `7 days`, `1 MiB`, `unlimited`; exact where it would look the same as the `rival` beside it. */
export function valueMessage(key: string, value: string, rival: string | null = null): Message {
  const text = canonical(value);
  if (!WORD.test(text))
    return typed('value', value, JSON.stringify(value.length > MAX_SHOWN_LENGTH ? `${value.slice(0, MAX_SHOWN_LENGTH)}…` : value));
  const quantity = configQuantity(key, text, 'words');
  const isAmbiguous = rival !== null && !isSameValue(value, rival) && quantity === configQuantity(key, canonical(rival), 'words');
  return typed('value', value, isAmbiguous ? text : (quantity ?? text));
}

/** ` from 7 days to 1 hour`, ` back to the default`, with the leading space; nothing for a secret. */
export function valuesMessage({ key, from, to, edit, isSecret }: ConfigChange): Message {
  const isRemoved = to.isSet === false && from.isSet !== false;
  const toDefault = from.isSet ? ' back to the default' : ' to the default';
  if (isSecret) return isRemoved ? plain(toDefault) : [];
  const shown = (value: string | null, rival: string | null) => (value === null ? null : valueMessage(key, value, rival));
  const [before, after] = [shown(from.value, to.value), shown(to.value, from.value)];
  if (after && isSameValue(from.value, to.value))
    return message` ${isRemoved ? 'back to the default' : 'to an override'}, with the same value of ${after}`;
  const start = before ? message` from ${before}` : [];
  if (isRemoved) return message`${start}${toDefault}${after ? message` of ${after}` : ''}`;
  if (after || !edit?.value) return message`${start}${after ? message` to ${after}` : ''}`;
  return message` by ${edit.op === 'APPEND' ? 'adding' : 'removing'} ${valueMessage(key, edit.value)}`;
}

/** `topics "a", "b", "c" and 7 more`, `broker 1`, `all brokers` */
export function resourcesMessage(items: readonly { readonly resource: Resource }[]): Message {
  const names = unique(items, ({ resource }) => resource.name);
  const type = items[0]?.resource.type ?? TOPIC;
  if (type === TOPIC) return message`${say.plural(names.length, 'topic')} ${say.listed(names.map((name) => typed('topic', name)))}`;
  return say.listed(names.map((name) => say.resource(codeName(resourceTypes, type), name)));
}

/** Who made a change, to stand before a verb. With "probably" where no response confirms the request. */
export function authorMessage({ by }: ConfigChange): Message {
  if (by === null) return plain('somebody whose request was not seen');
  return message`${say.actor(by)}${isAccepted(by) ? '' : ' probably'}`;
}

/** `client "ops" changed retention.ms of topic "orders" from 7 days to 1 hour` */
export function changeMessage(change: ConfigChange): Message {
  const isUnconfirmed = change.by !== null && !isAccepted(change.by);
  return message`${batchMessage({ changes: [change], parts: [change] })}${isUnconfirmed ? ' (no response confirms it)' : ''}`;
}

/** `; "oncall" undid it 12 seconds later`, where all of the changes were undone. */
export function undoneMessage(changes: Changes): Message {
  const [{ at, next }] = changes;
  if (next === null || !changes.every((change) => change.next?.isUndo)) return [];
  return message`; ${next.by ? message`${say.sender(next.by)} undid it` : 'it was undone'} ${say.duration(elapsed(at, next.at))} later`;
}

/** The members of a finding about some changes, the first of which stands for all. */
export function aboutChanges(
  cluster: Cluster,
  changes: readonly Pick<ConfigChange, 'resource' | 'key' | 'by' | 'at' | 'server'>[],
): Omit<Finding, 'message'> {
  const { resource, key, by, at, server } = changes[0] as ConfigChange;
  const resourceTypeName = codeName(resourceTypes, resource.type);
  const names = new Set(changes.map((change) => change.resource.name));
  return {
    count: new Set(changes.map((change) => change.by ?? change)).size,
    first: at,
    last: changes.at(-1)?.at ?? at,
    ...(by === null ? { server } : sentBy(by)),
    resourceTypeName,
    resourceName: resource.name,
    subjects: resource.type === TOPIC ? Array.from(names, (name) => topicAt(cluster, name, server)) : [],
    see: [
      'timeline',
      ...(names.size === 1 ? see.byResource(resourceTypeName, resource.name) : []),
      ...(key !== '' && changes.every((change) => change.key === key) ? see.byKey(key) : []),
    ],
  };
}

/** Up to so many different changes that one client makes to the same keys get a finding each. */
const MAX_VARIANTS = 5;

/** What one client did to the same keys of several resources. `parts` are the changes of the first request; null where the values vary too much to name. */
export interface Batch {
  readonly changes: Changes;
  readonly parts: Changes | null;
}

/** Groups the changes of each request, then the requests that are alike. */
export function batches(changes: readonly ConfigChange[]): Batch[] {
  const requests = new Map<object, [ConfigChange, ...ConfigChange[]]>();
  for (const change of changes) if (!requests.get(change.by ?? change)?.push(change)) requests.set(change.by ?? change, [change]);
  const byKeys = grouped(requests.values(), (parts) => [
    parts[0].by?.client.serial,
    parts[0].by?.principal,
    parts[0].resource.type,
    parts.map(({ key }) => key),
  ]);
  return byKeys
    .flatMap((group): Batch[] => {
      const variants = grouped(group, (parts) =>
        parts.map(({ from, to, edit, isSecret }) => [isSecret || [from.value, to.value ?? edit], to.isSet]),
      );
      const batchOf = (some: typeof group, isAlike: boolean) => ({
        changes: some.flat() as unknown as Changes,
        parts: isAlike ? some[0] : null,
      });
      return variants.length > MAX_VARIANTS ? [batchOf(group, false)] : variants.map((variant) => batchOf(variant, true));
    })
    .sort((one, other) => elapsed(other.changes[0].at, one.changes[0].at) || 0);
}

export function keysMessage(items: readonly { readonly key: string }[]): Message {
  return say.listed([...new Set(items.map(({ key }) => key))].map(say.configKey));
}

/** The sentence for a batch. */
export function batchMessage(batch: Batch, verb?: 'cut'): Message {
  return message`${authorMessage(batch.changes[0])} ${batchAction(batch, verb)}`;
}

/** That sentence without its author. "Changed" needs a known old value. */
export function batchAction({ changes, parts }: Batch, verb?: 'cut'): Message {
  const [first] = changes;
  const did = verb ?? (changes.every(({ effect }) => effect === 'changed') ? 'changed' : 'set');
  const [keys, resources] = [keysMessage(changes), resourcesMessage(changes)];
  if (parts?.length === 1) return message`${did} ${keys} of ${resources}${valuesMessage(first)}`;
  if (parts !== null) return message`${did} configs of ${resources}: ${partsMessage(parts)}`;
  const example = changes.every(({ key }) => key === first.key) ? valuesMessage(first) : message` ${partsMessage([first])}`;
  const count = say.counted(changes.length, did === 'set' ? 'write' : 'change');
  return message`${did} ${keys} of ${resources}, in ${count}${first.isSecret ? '' : message`, first${example}`}`;
}

/** The key may never have been set: a reconciler deletes all that it doesn't want. */
export function isBlindDelete({ op, effect }: ConfigChange): boolean {
  return op === 'DELETE' && effect === 'unknown';
}

function partsMessage(parts: Changes): Message {
  const [blind, others] = [parts.filter(isBlindDelete), parts.filter((part) => !isBlindDelete(part))];
  const each = others.map((part) => message`${say.configKey(part.key)}${valuesMessage(part)}`);
  return say.joined('; ', others.length > 0 && say.listed(each), blind.length > 0 && message`${keysMessage(blind)} to the default`);
}

/** `set retention.ms of topic "a" 8 times, to what was already set: nothing changed` */
export function repeatsAction(changes: Changes): Message {
  const deletes = changes.filter(({ op }) => op === 'DELETE').length;
  const what = message`${keysMessage(changes)} of ${resourcesMessage(changes)} ${say.times(new Set(changes.map(({ at }) => at)).size)}`;
  if (deletes === changes.length) return message`deleted ${what}, but no override was set: nothing changed`;
  return deletes === 0 ? message`set ${what}, to what was already set: nothing changed` : message`set or deleted ${what}: nothing changed`;
}

/** Of these changes, those of writes that changed nothing, by sender. */
export function repeatsAmong(changes: readonly ConfigChange[], cluster: Cluster): Changes[] {
  const redundant = changes.filter(({ by }) => redundantWrites(cluster).has(by));
  return grouped(redundant, ({ by, resource }) => [by?.client.serial, by?.principal, resource.type]);
}

/** Whether the capture shows which overrides a resource had before a write. */
export function hasKnownOverrides({ resource, first }: ConfigWrite, { configs }: Cluster): boolean {
  const { descriptions = [], writes = [] } = configs.get(resource.type, resource.name) ?? {};
  const earliest = [descriptions.find(({ isComplete }) => isComplete), writes.find((write) => replacesAll(write) && isAccepted(write))];
  return earliest.some((fact) => fact !== undefined && isAfter(first, fact.first));
}

/** The accepted alterations that are known to have changed nothing. */
export const redundantWrites = derived((cluster): ReadonlySet<ConfigWrite | null> => {
  const changes = cluster.configs.changes();
  const isKnown = (by: ConfigWrite) => !isCreation(by) && (!replacesAll(by) || hasKnownOverrides(by, cluster));
  const writes = new Set(changes.filter(({ by, effect }) => effect === 'none' && by !== null && isKnown(by)).map(({ by }) => by));
  for (const { by, effect } of changes) if (effect !== 'none') writes.delete(by);
  return writes;
});
