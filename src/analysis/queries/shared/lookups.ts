// A report has a page for each subject, so a page must not search the lists of the whole capture. This file indexes those lists by what
// their items are about. Each index is built when a page first needs it.

import { getOrCreate, groupBy } from '../../../base/collections.ts';
import { brokerAt } from '../../entities/brokers.ts';
import { isCommitted } from '../lag.ts';
import { flowKey } from '../traffic.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** Caches a value that all pages share. */
export function oncePerCapture<Value>(derive: (facts: ScopeFacts) => Value): (facts: ScopeFacts) => Value {
  const values = new WeakMap<ScopeFacts, Value>();
  return (facts) => getOrCreate(values, facts, () => derive(facts));
}

/** Returns the items that have any of the keys, each once and in the order of their list. */
export type Lookup<Item> = (facts: ScopeFacts, keys: readonly unknown[]) => Item[];

/** A key for the items that may concern any subject. Every lookup returns them. */
export const ANY_SUBJECT = Symbol('any subject');

/** Keys are compared by identity, so one index can have topics, groups and clients as its keys. Null and undefined are no keys. */
export function lookup<Item>(
  itemsOf: (facts: ScopeFacts) => readonly Item[],
  keysOf: (item: Item, facts: ScopeFacts) => readonly unknown[],
): Lookup<Item> {
  const indexOf = oncePerCapture((facts) => {
    const items = itemsOf(facts);
    // Most keys have one item, and an array for each would triple the memory.
    const positions = new Map<unknown, number | number[]>();
    for (const [at, item] of items.entries()) {
      for (const key of keysOf(item, facts)) {
        if (key === null || key === undefined) continue;
        const known = positions.get(key);
        if (typeof known === 'object') known.push(at);
        else positions.set(key, known === undefined ? at : [known, at]);
      }
    }
    return { items, positions };
  });
  return (facts, keys) => {
    const { items, positions } = indexOf(facts);
    const found = new Set([ANY_SUBJECT, ...keys].flatMap((key) => positions.get(key) ?? []));
    return facts.visit([...found].sort((one, other) => one - other).map((at) => items[at] as Item));
  };
}

// The lookups that several sections use.

/** By topic, group or client. */
export const flowsAbout = lookup(
  ({ flows }) => flows,
  (flow, facts) => [flow.topic, flow.request.client, ...facts.groupsOf(flow)],
);

/** By topic, group, or the client that committed them. */
export const offsetsAbout = lookup(
  ({ offsets }) => offsets,
  (offset) => [offset.topic, offset.group, isCommitted(offset) ? offset.committer?.client : null],
);

export const sentToTopics = lookup(
  ({ sent }) => sent,
  ({ topic }) => [topic],
);

export const sentByFlow = oncePerCapture(({ sent }) => groupBy(sent, flowKey));

export const clientOffsetsInTopics = lookup(
  ({ clientOffsets }) => [...clientOffsets.values()].flat(),
  ({ topic }) => [topic],
);

/** By client or broker. */
export const usagesAbout = lookup(
  ({ usages }) => usages,
  ({ request }, { model }) => [request.client, brokerAt(model, request.server)],
);

/** By broker, and by client or else, if they carried no request, by host. */
export const connectionsAbout = lookup(
  ({ connections }) => connections,
  (connection, facts) => [facts.clientOf(connection) ?? connection.host, brokerAt(facts.model, connection.server)],
);

export const positionsOfClients = lookup(
  ({ positions }) => [...positions.values()].flat(),
  ({ request }) => [request.client],
);

export const failuresOfClients = lookup(
  ({ failures }) => failures,
  ({ request }) => [request.client],
);

export const offsetsByFlow = oncePerCapture(({ clientOffsets }) => groupBy([...clientOffsets.values()].flat(), flowKey));
