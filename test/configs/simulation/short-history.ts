// Every order of a few events that concern the retention of one topic, in a cluster of three brokers. In a history's text:
//
//   2B    broker 2 responds with the value B
//   2B?   the same, but the capture lacks the request
//   wB    a captured request writes B
//   rB    captured requests delete the topic and create it again, with B as its override

import { createTopic } from '../../helpers/cluster-lab.ts';
import { alter, captureOf, deleteTopics, describeConfigs, metadata, missing, type ScriptedConnection } from '../../helpers/lab.ts';
import { Source } from './keys.ts';

/** 30 days, 1 hour and 1 day. */
export const VALUES = { A: '2592000000', B: '3600000', C: '86400000' } as const;
export type ValueName = keyof typeof VALUES;

const KEY = 'retention.ms';
const BROKERS = [1, 2, 3];
const NODES = BROKERS.map((node) => [node, `10.0.0.${node}`, 9092] as const);

/** Where the value is set: on the topic, or as the default for all brokers. */
export type LevelName = 'override' | 'default';

export interface HistoryEvent {
  readonly kind: 'read' | 'read without request' | 'write' | 'recreation';
  readonly broker: number;
  readonly value: ValueName;
}
export type History = readonly HistoryEvent[];

export const isRead = ({ kind }: HistoryEvent) => kind === 'read' || kind === 'read without request';

/**
 * Each of the `rareKinds` occurs at most once. Brokers and values first appear in the order of their names, which leaves out the histories
 * that differ only in those.
 */
export function* historiesOf(length: number, rareKinds: readonly HistoryEvent['kind'][], start: History = []): Generator<History> {
  if (start.length === length) {
    yield start;
    return;
  }

  const brokers = BROKERS.slice(0, new Set(start.filter(isRead).map(({ broker }) => broker)).size + 1);
  const values = (['A', 'B', 'C'] as const).slice(0, new Set(start.map(({ value }) => value)).size + 1);
  const unusedKinds = rareKinds.filter((kind) => start.every((event) => event.kind !== kind));

  for (const kind of ['read' as const, ...unusedKinds]) {
    for (const broker of kind.startsWith('read') ? brokers : [1]) {
      for (const value of values) yield* historiesOf(length, rareKinds, [...start, { kind, broker, value }]);
    }
  }
}

export function textOf(history: History): string {
  const eventText = ({ kind, broker, value }: HistoryEvent) =>
    ({ read: `${broker}${value}`, 'read without request': `${broker}${value}?`, write: `w${value}`, recreation: `r${value}` })[kind];
  return history.map(eventText).join(' ');
}

export function historyOf(text: string): History {
  return text.split(' ').map(([actor, value, mark]) => {
    if (actor === 'w' || actor === 'r') return { kind: actor === 'w' ? 'write' : 'recreation', broker: 1, value: value as ValueName };
    return { kind: mark === '?' ? 'read without request' : 'read', broker: Number(actor), value: value as ValueName };
  });
}

/** Each event has its own connection, which begins with Metadata. */
export function captureOfHistory(history: History, level: LevelName, secondsApart = 30): Uint8Array {
  const connections = history.map((event, index) => ({
    client: `10.0.0.9:${40_000 + index}`,
    server: `10.0.0.${event.broker}:9092`,
    script: [metadata(index * secondsApart, NODES), ...scriptOf(event, level, index * secondsApart + 0.1)],
  }));
  return captureOf(...connections);
}

function scriptOf({ kind, value: name }: HistoryEvent, level: LevelName, at: number): ScriptedConnection['script'] {
  const value = VALUES[name];
  const source = level === 'override' ? Source.topic : Source.allBrokers;
  const read = describeConfigs(at, 'topic:orders', [{ key: KEY, value, source }], { keys: [KEY], correlationId: 8 });

  switch (kind) {
    case 'read':
      return [read];
    case 'read without request':
      return missing(read).map((message) => ({ ...message, isMissing: message.from === 'client' }));
    case 'write':
      return [level === 'override' ? alter(at, 'topic:orders', [[KEY, 0, value]]) : alter(at, 'broker:', [['log.retention.ms', 0, value]])];
    case 'recreation':
      return [deleteTopics(at, { orders: 0 }), createTopic(at + 0.1, { [KEY]: value })];
  }
}
