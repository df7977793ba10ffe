// Every short series of changes to the levels of one config. In a history's text:
//
//   orders=low    a captured request sets the value `low` on a topic; `1=low` sets it on a broker, and `all=low` for all brokers
//   all=none      a captured request deletes that value
//   ~all=low      the request is not in the capture

import {
  alter,
  captureOf,
  describeConfigs,
  describeTogether,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../../helpers/lab.ts';
import { ALL_BROKERS, BROKERS, Cluster, type Edit, keyOf, type Setting, TOPICS } from './cluster.ts';

const RESOURCES = {
  orders: 'topic:orders',
  emails: 'topic:emails',
  1: 'broker:1',
  2: 'broker:2',
  3: 'broker:3',
  all: ALL_BROKERS,
} as const;
const NODES = BROKERS.map((broker) => [broker, `10.0.0.${broker}`, 9092] as const);
const OPERATION = { set: 0, delete: 1 };
/** Longer than a healthy broker may lag. */
const STEP_SECONDS = 100;

export interface Change {
  readonly level: `${keyof typeof RESOURCES}`;
  readonly value: 'high' | 'low' | 'none';
  readonly isCaptured: boolean;
}

/** How a monitoring client reads the config. It asks all brokers before the first change and after the last. */
export interface Monitor {
  /** Between two changes, it asks only the next broker. */
  readonly takesTurns: boolean;
  /** It reads one topic with its synonyms, instead of all topics without them. */
  readonly readsSynonyms: boolean;
}

export interface History {
  readonly setting: Setting;
  readonly monitor: Monitor;
  /** The changes before the capture. */
  readonly past: readonly Change[];
  readonly changes: readonly Change[];
}

const MONITORS: readonly Monitor[] = [
  { takesTurns: false, readsSynonyms: false },
  { takesTurns: false, readsSynonyms: true },
  { takesTurns: true, readsSynonyms: false },
];
const PASTS = ['', 'orders=high', 'all=high'].map(changesOf);

function changesOf(text: string): Change[] {
  return Array.from(text.matchAll(/(~?)(\w+)=(\w+)/g), ([, tilde, level, value]) => ({ level, value, isCaptured: tilde === '' }) as Change);
}

export function textOf({ setting, monitor, past, changes }: History): string {
  const listed = (some: readonly Change[]) =>
    some.map(({ level, value, isCaptured }) => `${isCaptured ? '' : '~'}${level}=${value}`).join(' ');
  return `${setting.topicKey} ${JSON.stringify(monitor)} after '${listed(past)}': '${listed(changes)}'`;
}

/** Each change has an effect on its level. Topics and brokers first appear in order, since the others differ only in their names. */
function* seriesOf(length: number, past: readonly Change[], start: readonly Change[] = []): Generator<readonly Change[]> {
  if (start.length === length) {
    yield start;
    return;
  }

  const earlier = [...past, ...start];
  const usable = (levels: readonly Change['level'][]) =>
    levels.filter((_, index) => index === 0 || earlier.some(({ level }) => level === levels[index - 1]));

  for (const level of [...usable(['orders', 'emails']), ...usable(['1', '2', '3']), 'all' as const]) {
    const current = earlier.findLast((change) => change.level === level)?.value ?? 'none';
    for (const value of (['high', 'low', 'none'] as const).filter((each) => each !== current)) {
      for (const isCaptured of [true, false]) yield* seriesOf(length, past, [...start, { level, value, isCaptured }]);
    }
  }
}

/** Each series of changes after each of the {@link PASTS}, as each of the {@link MONITORS} sees it. */
export function historiesOf(setting: Setting, length: number): History[] {
  const series = PASTS.flatMap((past) => Array.from(seriesOf(length, past), (changes) => ({ setting, past, changes })));
  return series.flatMap((each) => MONITORS.map((monitor) => ({ ...each, monitor })));
}

/** Keeps each series of {@link historiesOf} once. The monitors take turns. */
export function withOneMonitor(histories: readonly History[]): History[] {
  const { length } = MONITORS;
  return histories.filter((_, index) => index % length === Math.floor(index / length) % length);
}

function editOf({ values }: Setting, { level, value }: Change): Edit {
  return { resource: RESOURCES[level], value: value === 'none' ? null : values[value] };
}

/** The cluster at the start of the capture, and after each change. */
export function statesOf({ setting, past, changes }: History): [Cluster, ...Cluster[]] {
  const edits = changes.map((change) => editOf(setting, change));
  const start = new Cluster(setting).after(...past.map((change) => editOf(setting, change)));
  return [start, ...edits.map((_, index) => start.after(...edits.slice(0, index + 1)))];
}

export function captureOfHistory(history: History): Uint8Array {
  const { setting, monitor, changes } = history;
  const connections: ScriptedConnection[] = [];
  const send = (broker: number, exchange: ScriptedExchange) => {
    const script = [metadata(exchange.at - 0.1, NODES), exchange];
    connections.push({ client: `10.0.0.9:${40_000 + connections.length}`, server: `10.0.0.${broker}:9092`, script });
  };

  for (const [index, state] of statesOf(history).entries()) {
    const at = 1 + 2 * index * STEP_SECONDS;
    const asksOneBroker = monitor.takesTurns && index > 0 && index < changes.length;
    for (const broker of asksOneBroker ? BROKERS.slice(index, index + 1) : BROKERS)
      send(broker, readOf(history, state, broker, at + broker));

    const change = changes[index];
    if (!change?.isCaptured) continue;

    const { resource, value } = editOf(setting, change);
    const operation = value === null ? OPERATION.delete : OPERATION.set;
    send(Number(change.level) || 1, alter(at + STEP_SECONDS, resource, [[keyOf(setting, resource), operation, value]]));
  }
  return captureOf(...connections);
}

/** The topics that the monitor reads. */
export function topicsOf({ readsSynonyms }: Monitor): readonly string[] {
  return readsSynonyms ? TOPICS.slice(0, 1) : TOPICS;
}

function readOf({ setting, monitor }: History, state: Cluster, broker: number, at: number): ScriptedExchange {
  const key = setting.topicKey;
  const reads = topicsOf(monitor).map((topic) => {
    const synonyms = state.synonymsOf({ topic, broker });
    const entry = { value: null, ...synonyms[0], key, synonyms: monitor.readsSynonyms ? synonyms : [] };
    return describeConfigs(at, topic, [entry], { keys: [key] });
  });

  const read = describeTogether(...reads);
  return { ...read, request: { ...read.request, includeSynonyms: monitor.readsSynonyms } };
}
