// What the findings about a simulated client must satisfy, given the true quotas at the end.

import { parseArgs } from 'node:util';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { appliedEntity, type Entity, entityId, type Identity, limitOf, type Quotas, sensorOf, withQuota } from './quota-broker.ts';
import { BYSTANDER_DEMAND, BYSTANDERS, CLIENT, DEMAND, entityAt, RATES, type Scenario, type Simulation } from './quota-simulation.ts';

/** What the reader fills in for RATE. */
const CHOSEN_RATE = 3 * DEMAND;
const STRANGER: Identity = { user: 'stranger', clientId: 'stranger' };

interface Alteration {
  readonly entity: Entity;
  readonly key: string;
  /** Null removes the quota. */
  readonly rate: number | null;
  readonly hasOpenRate: boolean;
}

/** The commands of the advice, as kafka-configs would take them. */
interface Advice {
  readonly alterations: readonly Alteration[];
  /** The entity types of each `--describe`, such as `clients users`. */
  readonly listedTypes: readonly string[];
}

interface Case extends Scenario, Simulation {
  readonly quotas: Quotas;
  readonly findings: readonly FindingRow[];
  readonly advice: Advice;
  readonly hasGrowingLag: boolean;
  readonly hasUnexplainedLag: boolean;
}

export function brokenLaws(scenario: Scenario, simulation: Simulation, allFindings: readonly FindingRow[]): string[] {
  const aboutQuotas = allFindings.filter(({ code }) => code === 'throttled' || code === 'change-broke-requests');
  const ofClient = aboutQuotas.filter(({ code, client }) => code === 'throttled' && client?.startsWith('10.0.0.21:'));
  const findings = aboutQuotas.filter((row) => ofClient.some((own) => own === row || own.causedBy === row.id));
  if (!simulation.wasThrottled) return findings.length === 0 ? [] : ['control: a client that was never throttled has a finding'];

  const commands = findings.flatMap((row) => row.commands);
  const placeholders = scenario.isLoginCaptured ? /\b(BROKER|RATE)\b/g : /\b(BROKER|RATE|USER)\b/g;
  const unfilled = commands.find((command) => /\b[A-Z_]{2,}\b/.test(command.replace(placeholders, '')));
  if (unfilled) return [`command: it has a placeholder: ${unfilled}`];

  const quotas = simulation.phases.at(-1) as Quotas;
  const lags = allFindings.filter(({ code }) => code === 'lag-growing');
  const lagFacts = { hasGrowingLag: lags.length > 0, hasUnexplainedLag: lags.some(({ causedBy }) => causedBy === null) };
  const facts = { ...scenario, ...simulation, ...lagFacts, quotas, findings, advice: adviceOf(commands) };
  if (!isLimited(quotas, scenario)) return [...lawsAfterCure(facts)];
  return [...(scenario.becomesIdle ? lawsWhileIdle(facts) : lawsWhileThrottled(facts)), ...leastLaws(facts)];
}

/** Whether the busy client, together with a bystander that shares its quota, needs more than that allows. */
function isLimited(quotas: Quotas, { bystander }: Scenario): boolean {
  const isShared = sensorOf(quotas, CLIENT) === sensorOf(quotas, BYSTANDERS[bystander]);
  return DEMAND + (isShared ? BYSTANDER_DEMAND : 0) > limitOf(quotas, CLIENT);
}

function* lawsAfterCure({ findings, advice, becomesIdle }: Case) {
  if (findings.some(({ isOngoing }) => isOngoing)) yield 'not stale: cured throttling is still going on';
  // The idle time may outweigh the busy time after the cure. The capture then can't tell the two reasons apart.
  if (becomesIdle) return;

  if (advice.alterations.length > 0) yield 'not stale: cured throttling has a command that alters';
  if (!findings.every(({ hasEnded }) => hasEnded)) yield 'ended: cured throttling is not marked';
}

function* lawsWhileIdle({ findings }: Case) {
  if (findings.some(({ hasEnded }) => hasEnded)) yield 'ended: the client only became idle';
}

function* lawsWhileThrottled(facts: Case) {
  const { findings, advice, quotas, phases } = facts;
  if (findings.some(({ hasEnded }) => hasEnded)) yield 'ended: the throttling goes on';
  if (!findings.some(({ isOngoing }) => isOngoing)) yield 'ongoing: lasting throttling is not marked';

  const isProblem = findings.some(({ severity }) => severity === 'problem');
  if (limitOf(quotas, CLIENT) === RATES.severe && !isProblem) yield 'severity: a client far below its demand is no problem';
  // A lag that keeps growing is a problem at any rate.
  const isNearDemand = phases.every((each) => limitOf(each, CLIENT) >= RATES.mild) && !facts.hasGrowingLag;
  if (isNearDemand && isProblem) yield 'severity: a client near its demand is a problem';

  // A change that the capture lacks can make any command useless. The advice must then lead to the quota that applies.
  const isCured = advice.alterations.length > 0 && !isLimited(applied(quotas, advice.alterations), facts);
  const isListed = advice.listedTypes.includes(typesOf(appliedEntity(quotas, CLIENT) ?? {}));
  if (advice.alterations.length + advice.listedTypes.length === 0) yield 'command: there is none';
  else if (!isCured && !isListed && facts.changes.every(({ seenAs }) => seenAs !== 'nothing')) yield 'cures: the client is still throttled';

  if (facts.hasUnexplainedLag) yield 'cause: a growing lag is not linked to the throttling';
  if (advice.alterations.some(({ entity, rate }) => rate === (quotas.get(entityId(entity)) ?? null)) && showsAllChanges(facts))
    yield 'not stale: a command changes nothing';
  if (isUndoKnown(facts) && advice.alterations.every(({ hasOpenRate }) => hasOpenRate)) yield 'command: the undo is missing';
}

function showsAllChanges({ changes }: Scenario): boolean {
  return changes.every(({ seenAs }) => seenAs !== 'nothing');
}

/** The only change began the throttling, and the capture has the value before it. */
function isUndoKnown(facts: Case): boolean {
  const { changes, phases, isLoginCaptured } = facts;
  return isLoginCaptured && changes.length === 1 && changes[0]?.seenAs === 'kafka-configs' && !isLimited(phases[0] as Quotas, facts);
}

/** Only the undo of a captured change may affect others. */
function* leastLaws({ advice, quotas, phases, changes, key, bystander }: Case) {
  if (advice.alterations.some((each) => each.key !== key)) yield 'least: a command alters another key';

  const isUndo = ({ entity, rate }: Alteration) =>
    changes.some((change, index) => {
      const isSameEntity = change.seenAs !== 'nothing' && entityId(entityAt(change)) === entityId(entity);
      return isSameEntity && phases.slice(0, index + 1).some((before) => (before.get(entityId(entity)) ?? null) === rate);
    });
  const grants = advice.alterations.filter((each) => !isUndo(each));

  // The finding about a change also has the commands for a bystander that it throttled.
  const isBystanderThrottled = phases.some((each) => sensorOf(each, CLIENT) === sensorOf(each, BYSTANDERS[bystander]));
  const others = isBystanderThrottled ? [STRANGER] : [STRANGER, BYSTANDERS[bystander]];
  if (others.some((other) => limitOf(applied(quotas, grants), other) !== limitOf(quotas, other))) yield 'least: another client gains';
  if (grants.some(({ entity }) => !entity.user || !entity.clientId)) yield 'least: a new quota is not for one user and client id';
}

function applied(quotas: Quotas, alterations: readonly Alteration[]): Quotas {
  return alterations.reduce((state, { entity, rate }) => withQuota(state, entity, rate), quotas);
}

function typesOf({ user, clientId }: Entity): string {
  return [...(clientId === undefined ? [] : ['clients']), ...(user === undefined ? [] : ['users'])].join(' ');
}

const OPTIONS = {
  'bootstrap-server': { type: 'string' },
  alter: { type: 'boolean' },
  describe: { type: 'boolean' },
  'entity-type': { type: 'string', multiple: true },
  user: { type: 'string' },
  client: { type: 'string' },
  'user-defaults': { type: 'boolean' },
  'client-defaults': { type: 'boolean' },
  'add-config': { type: 'string' },
  'delete-config': { type: 'string' },
} as const;

/** Throws on an option that kafka-configs doesn't have. The reader knows the client's user. */
function adviceOf(commands: readonly string[]): Advice {
  const lines = commands.map((command) => {
    const [tool, ...args] = command.replace('USER', CLIENT.user).split(' ');
    const { values } = parseArgs({ args, options: OPTIONS });
    if (tool !== 'kafka-configs' || values['bootstrap-server'] !== 'BROKER') throw new Error(`not a command for quotas: ${command}`);
    return values;
  });

  const alterations = lines
    .filter(({ alter }) => alter)
    .map((line): Alteration => {
      const user = line['user-defaults'] ? null : line.user;
      const clientId = line['client-defaults'] ? null : line.client;
      const entity = { ...(user !== undefined && { user }), ...(clientId !== undefined && { clientId }) };
      const [key = '', value] = (line['add-config'] ?? line['delete-config'] ?? '').split('=');
      if (value === 'RATE') return { entity, key, rate: CHOSEN_RATE, hasOpenRate: true };
      return { entity, key, rate: value === undefined ? null : Number(value), hasOpenRate: false };
    });
  const listedTypes = lines.filter(({ describe }) => describe).map((line) => (line['entity-type'] ?? []).toSorted().join(' '));
  return { alterations, listedTypes };
}
