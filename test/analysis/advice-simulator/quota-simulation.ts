// Runs a client and a bystander against the quotas of quota-broker.ts, and scripts their packets. Times are in seconds.

import { connectionFrom, exchange, OK } from '../../helpers/cluster-lab.ts';
import { changed } from '../../helpers/group-lab.ts';
import { type ScriptedConnection, type ScriptedExchange, saslAuthenticate, saslHandshake } from '../../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { type Entity, entityId, entityOf, type Identity, levelsOf, type Quotas, Sensors, withQuota } from './quota-broker.ts';

export const CLIENT: Identity = { user: 'billing', clientId: 'invoicer' };
export const BYSTANDERS = {
  unrelated: { user: 'web', clientId: 'tracker' },
  'same user': { user: CLIENT.user, clientId: 'tracker' },
  'same client id': { user: 'web', clientId: CLIENT.clientId },
} as const;

/** The client has one batch of this size each second. */
export const DEMAND = 1000;
/** The bystander has one batch every two seconds. */
const BYSTANDER_BATCH_BYTES = 80;
export const BYSTANDER_DEMAND = BYSTANDER_BATCH_BYTES / 2;
export const RATES = { severe: 0.22 * DEMAND, mild: 0.85 * DEMAND, ample: 30 * DEMAND } as const;

/** Long enough for the longest throttle time after a change, and for the quiet time that shows an end. */
const PHASE_SECONDS = 70;
/** The bytes of a batch besides the value of its one record, roughly. */
const BATCH_OVERHEAD_BYTES = 70;

export interface Setting {
  /** An index into {@link levelsOf}. */
  readonly level: number;
  /** Null removes the quota. */
  readonly rate: keyof typeof RATES | null;
}

export interface Scenario {
  readonly role: 'producer' | 'consumer';
  readonly bystander: keyof typeof BYSTANDERS;
  readonly isLoginCaptured: boolean;
  readonly initial: readonly Setting[];
  /** Each begins a new phase. kafka-configs describes an entity before it alters it, but other tools don't. */
  readonly changes: readonly (Setting & { readonly seenAs: 'kafka-configs' | 'request only' | 'nothing' })[];
  readonly listedAt: 'never' | 'start' | 'end';
  /** In one more phase, the client has only a tenth of its batches. */
  readonly becomesIdle: boolean;
}

export interface Simulation {
  readonly connections: ScriptedConnection[];
  readonly key: string;
  /** The true quotas in each phase. */
  readonly phases: readonly Quotas[];
  readonly wasThrottled: boolean;
}

interface Sender extends Identity {
  readonly topic: string;
  readonly batchBytes: number;
  readonly script: ScriptedExchange[];
  /** When each of its batches is created. */
  readonly batchTimes: readonly number[];
  nextBatch: number;
  /** When it may send its next request. */
  readyAt: number;
}

export function simulate(scenario: Scenario): Simulation {
  const key = `${scenario.role}_byte_rate`;
  const phases = phasesOf(scenario);
  const busyUntil = phases.length * PHASE_SECONDS;
  const end = busyUntil + (scenario.becomesIdle ? PHASE_SECONDS : 0);

  const client = senderOf(CLIENT, 'invoices', DEMAND, [...times(1, busyUntil, 1), ...times(busyUntil, end, 10)]);
  const bystander = senderOf(BYSTANDERS[scenario.bystander], 'clicks', BYSTANDER_BATCH_BYTES, times(1.4, end, 2));
  const send = scenario.role === 'producer' ? sendProduce : sendFetch;
  const sensors = new Sensors();

  for (;;) {
    const sender = dueAt(client) <= dueAt(bystander) ? client : bystander;
    const at = dueAt(sender);
    if (at >= end) break;
    send(sender, at, phases[Math.min(Math.floor(at / PHASE_SECONDS), phases.length - 1)] as Quotas, sensors);
  }

  const connections = [
    connectionOf(client, '10.0.0.21', scenario.isLoginCaptured),
    connectionOf(bystander, '10.0.0.22', true),
    ...adminScripts(scenario, phases, key, end).map((script) => connectionFrom('ops', script)),
  ];
  return { connections, key, phases, wasThrottled: client.script.some(({ response }) => response?.['throttleTimeMs']) };
}

function phasesOf({ initial, changes }: Scenario): Quotas[] {
  const apply = (quotas: Quotas, setting: Setting) => withQuota(quotas, entityAt(setting), setting.rate && RATES[setting.rate]);
  const phases = [initial.reduce<Quotas>(apply, new Map())];
  for (const change of changes) phases.push(apply(phases.at(-1) as Quotas, change));
  return phases;
}

export function entityAt({ level }: Setting): Entity {
  return levelsOf(CLIENT)[level] as Entity;
}

function times(from: number, to: number, step: number): number[] {
  return Array.from({ length: Math.ceil((to - from) / step) }, (_, index) => from + index * step);
}

function senderOf(identity: Identity, topic: string, batchBytes: number, batchTimes: readonly number[]): Sender {
  return { ...identity, topic, batchBytes, batchTimes, script: [], nextBatch: 0, readyAt: 0 };
}

function dueAt({ batchTimes, nextBatch, readyAt }: Sender): number {
  return Math.max(readyAt, batchTimes[nextBatch] ?? Number.POSITIVE_INFINITY);
}

const millis = (seconds: number) => Math.round(seconds * 1000);

/** A throttled Produce is accepted. The producer then sends only its newest batch, like a sensor that reports its current value. */
function sendProduce(sender: Sender, at: number, quotas: Quotas, sensors: Sensors): void {
  const throttleSeconds = sensors.throttleSeconds(quotas, sender, at, sender.batchBytes);
  sensors.record(quotas, sender, at, sender.batchBytes);

  const records = [batch(1, { valueBytes: sender.batchBytes - BATCH_OVERHEAD_BYTES })];
  const request = produce(at, { [`${sender.topic}-0`]: { records, baseOffset: sender.script.length } });
  sender.script.push(changed(request, {}, { throttleTimeMs: millis(throttleSeconds) }));
  sender.nextBatch = sender.batchTimes.filter((time) => time <= at).length;
  sender.readyAt = at + throttleSeconds + 0.01;
}

/** A throttled Fetch is empty, and its bytes don't count. Without one, the consumer gets one batch. */
function sendFetch(sender: Sender, at: number, quotas: Quotas, sensors: Sensors): void {
  const throttleSeconds = sensors.throttleSeconds(quotas, sender, at, sender.batchBytes);
  const partition = `${sender.topic}-0`;
  const asked = { [partition]: { fetchOffset: sender.nextBatch } };
  sender.readyAt = at + throttleSeconds + 0.01;

  if (millis(throttleSeconds) > 0) {
    sender.script.push(changed(fetchExchange(at, asked, {}), {}, { throttleTimeMs: millis(throttleSeconds) }));
    return;
  }

  const records = [batch(1, { offset: sender.nextBatch, valueBytes: sender.batchBytes - BATCH_OVERHEAD_BYTES })];
  const highWatermark = sender.batchTimes.filter((time) => time <= at).length;
  sender.script.push(fetchExchange(at, asked, { [partition]: { records, highWatermark } }));
  sensors.record(quotas, sender, at, sender.batchBytes);
  sender.nextBatch++;
}

function connectionOf({ user, clientId, script }: Sender, host: string, isLoginCaptured: boolean): ScriptedConnection {
  const login = isLoginCaptured ? [saslHandshake(0.1, 'PLAIN'), saslAuthenticate(0.2, `\0${user}\0password`)] : [];
  const place = { client: `${host}:50000`, server: '10.0.0.1:9093' };
  return connectionFrom(clientId, [...login, ...script], { ...place, handshake: isLoginCaptured, closedBy: null });
}

function adminScripts({ changes, listedAt }: Scenario, phases: readonly Quotas[], key: string, end: number): ScriptedExchange[][] {
  const scripts = changes.flatMap((change, index) => {
    if (change.seenAs === 'nothing') return [];

    const at = (index + 1) * PHASE_SECONDS;
    const entity = entityAt(change);
    const ops = [{ key, value: change.rate ? RATES[change.rate] : 0, remove: change.rate === null }];
    const entries = [{ entity: onWire(entity), ops, ...OK }];
    const alter = exchange(at - 0.005, 'AlterClientQuotas', 1, { entries }, { entries });
    return [change.seenAs === 'kafka-configs' ? [listing(at - 0.1, phases[index] as Quotas, key, entity), alter] : [alter]];
  });

  if (listedAt === 'start') scripts.push([listing(0.5, phases[0] as Quotas, key, null)]);
  if (listedAt === 'end') scripts.push([listing(end - 5, phases.at(-1) as Quotas, key, null)]);
  return scripts;
}

/** Lists one entity, or all if that is null. */
function listing(at: number, quotas: Quotas, key: string, entity: Entity | null): ScriptedExchange {
  const components = onWire(entity ?? {}).map(({ entityType, entityName }) => ({
    entityType,
    matchType: entityName === null ? 1 : 0,
    match: entityName,
  }));
  const entries = [...quotas]
    .filter(([id]) => entity === null || id === entityId(entity))
    .map(([id, value]) => ({ entity: onWire(entityOf(id)), values: [{ key, value }] }));
  return exchange(at, 'DescribeClientQuotas', 1, { components, strict: entity !== null }, { entries });
}

function onWire({ user, clientId }: Entity) {
  return [
    ...(user === undefined ? [] : [{ entityType: 'user', entityName: user }]),
    ...(clientId === undefined ? [] : [{ entityType: 'client-id', entityName: clientId }]),
  ];
}
