import { groupBy, unique } from '../base/collections.ts';
import { hostOf } from '../base/text/endpoint.ts';
import { durationText, plural } from '../base/text/quantities.ts';
import { clientIdentity } from '../contract/client-identity.ts';
import type { StepRow } from '../contract/step-row.ts';

// How the terminal and the page present steps.

const LISTED_BROKERS = 5;
/** Shorter durations are not shown. */
const NOTABLE_MILLIS = 100;
/** Only brokers send these, with their node id as the client id (`NodeToControllerChannelManager`). */
const BROKER_APIS = ['BrokerRegistration', 'BrokerHeartbeat', 'AlterPartition', 'AllocateProducerIds', 'AssignReplicasToDirs', 'Envelope'];

export function clientHost(step: Pick<StepRow, 'client' | 'clientHost'>): string {
  return step.clientHost ?? hostOf(step.client);
}

export function clientKey(step: Pick<StepRow, 'clientId' | 'client' | 'clientHost'>): string {
  return clientIdentity(step.clientId, clientHost(step));
}

/** Display names by {@link clientKey}: the client id, with the host added if several clients share the id. */
export function clientNames(steps: readonly StepRow[]): Map<string, string> {
  const clients = [...groupBy(steps, clientKey).values()].map(([first]) => first);
  const byId = groupBy(clients, ({ clientId }) => clientId);
  const brokers = new Set(steps.filter(({ apiName }) => BROKER_APIS.includes(apiName ?? '')).map(clientKey));
  const nameOf = (step: StepRow) => {
    const { clientId } = step;
    if (!clientId) return clientHost(step);
    const name = /^\d+$/.test(clientId) && brokers.has(clientKey(step)) ? `broker ${clientId}` : clientId;
    return byId.get(clientId)?.length === 1 ? name : `${name}@${clientHost(step)}`;
  };
  return new Map(clients.map((step) => [clientKey(step), nameOf(step)]));
}

/** Removes the setup steps, except for clients that never got past setup. */
export function withoutSetup(steps: readonly StepRow[]): StepRow[] {
  const working = new Set(steps.filter(({ kind, apiName }) => kind !== 'setup' && apiName !== null).map(clientKey));
  return steps.filter((step) => step.kind !== 'setup' || !working.has(clientKey(step)));
}

/** `broker 1`, `brokers 1,2,3`, `10.0.0.2:9092` */
export function brokersText(steps: readonly StepRow[]): string {
  const all = unique(
    steps.flatMap(({ brokers }) => brokers),
    (broker) => broker,
  );
  if (all.some((broker) => broker.includes(':'))) {
    if (all.length > 2) return `${all.length} servers`;
    return all.map((each) => (each.includes(':') ? each : `broker ${each}`)).join(', ');
  }
  return all.length > LISTED_BROKERS
    ? `${all.length} brokers`
    : `${plural(all.length, 'broker')} ${all.sort((a, b) => Number(a) - Number(b))}`;
}

/** The duration from a step's first request to its last response. */
export function spanText({ kind, isStall, durationMs }: StepRow): string {
  // A stall already has its duration in its text, and the span of its packets would show a second, different one.
  if (isStall) return '';
  // Readers would mistake it for the time that connecting took. The text says when the last of several connections was opened or closed.
  if (kind === 'connection') return '';
  return durationMs !== null && durationMs >= NOTABLE_MILLIS ? durationText(durationMs) : '';
}
