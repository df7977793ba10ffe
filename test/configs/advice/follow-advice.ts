// Runs the commands that `summary` advises on the true end state of a history, and judges the result.

import type { FindingRow } from '../../../src/contract/rows.ts';
import { findingsIn } from '../../analysis/rules/scene.ts';
import { ALL_BROKERS, type Cluster, type Edit, keyOf, REPLICAS, type Replica, type Setting } from './cluster.ts';
import { captureOfHistory, type History, statesOf, textOf, topicsOf } from './histories.ts';

/** The options after `--alter` of each command in a finding's advice. */
export function commandsIn(finding: FindingRow | undefined): string[] {
  return finding?.advice?.match(/(?<=kafka-configs --bootstrap-server \S+ --alter )[^;)]+/g) ?? [];
}

/** What goes wrong in these histories, each with the text of its history. */
export async function faultsIn(histories: Iterable<History>): Promise<string[]> {
  const faults: string[] = [];
  for (const history of histories) {
    const findings = await findingsIn(captureOfHistory(history));
    const found = new Set([...faultsOfAdvice(history, findings), ...faultsOfStatements(history, findings)]);
    for (const fault of found) faults.push(`${textOf(history)}: ${fault}`);
  }
  return faults;
}

/** What the commands in an advice do. A placeholder or a wrong key is an error. */
function editsIn(setting: Setting, finding: FindingRow): Edit[] {
  return commandsIn(finding).map((command) => {
    const [target = '', operation, argument = ''] = command.split(/ --(add|delete)-config /);
    const resource = target === '--entity-type brokers --entity-default' ? ALL_BROKERS : target.replace(/^--(\w+) /, '$1:');
    const [key, value = ''] = argument.replaceAll(/['[\]]/g, '').split('=');

    const isKnownValue = operation === 'delete' || Object.values(setting.values).includes(value);
    if (!isKnownValue || key !== keyOf(setting, resource) || /[A-Z]/.test(resource)) throw new Error(`can't run ${command}`);
    return { resource, value: operation === 'add' ? value : null };
  });
}

/** The replicas whose values the capture shows. Without a response for a topic, only its captured requests tell of its override. */
function visibleReplicas({ monitor, changes }: History): Replica[] {
  const isVisible = (topic: string) => topicsOf(monitor).includes(topic) || changes.every(({ level }) => `topic:${level}` !== topic);
  return REPLICAS.filter(({ topic }) => isVisible(topic));
}

function* faultsOfAdvice(history: History, findings: readonly FindingRow[]): Generator<string> {
  const states = statesOf(history);
  const end = states.at(-1) as Cluster;
  const replicas = visibleReplicas(history);
  const isWorse = (state: Cluster, other: Cluster) => replicas.some((replica) => state.isLessSafeThan(other, replica));

  const edits = findings.flatMap((finding) => editsIn(history.setting, finding));
  const now = edits.filter(({ value }) => value !== null);
  const later = edits.filter(({ value }) => value === null);

  // A reader may run any one of the commands, or stop after any of them.
  const partialResults = now.flatMap((edit, index) => [end.after(edit), end.after(...now.slice(0, index + 1))]);
  if (partialResults.some((state) => isWorse(state, end))) yield 'a command makes a new cut';

  // A value that goes back and forth without any request looks like several brokers behind one address. The advice is then to compare them.
  const alternatesUnseen = history.changes.every(({ level, isCaptured }) => !isCaptured && level === '1');
  if (alternatesUnseen && findings.some(({ code, isPossibleProblem }) => code === history.setting.code && isPossibleProblem)) return;

  if (hidesOldValue(history)) return;

  const results = [end.after(...now), end.after(...now.toReversed())];
  if (results.some((state) => isWorse(state, states[0]))) yield 'a replica is worse off than at the start';
  if (isWorse(end.after(...now, ...later), states[0])) yield 'removing the overrides brings a cut back';
  if (history.monitor.takesTurns) return;

  for (const replica of replicas) {
    const before = stateBeforeFirstCut(states, replica);
    if (before && results.some((state) => state.isLessSafeThan(before, replica))) yield 'a cut still applies';
  }
}

/**
 * Whether a broker may get a value of its own before any response has shown the one in its file. That is no known cut, unless the deletion
 * of the default which had hidden the file was one.
 */
function hidesOldValue({ setting, monitor, past, changes }: History): boolean {
  const deletion = changes.findIndex(({ level, value }) => level === 'all' && value === 'none');
  const wasFileHidden = past.some(({ level }) => level === 'all') && deletion >= 0 && monitor.takesTurns;
  const isDeletionHarmless = setting.values.high === setting.values.file;
  return wasFileHidden && isDeletionHarmless && changes.slice(deletion).some(({ level }) => Number(level) > 0);
}

/** Taking back a raise is no cut. */
function stateBeforeFirstCut(states: readonly Cluster[], replica: Replica): Cluster | undefined {
  const values = states.map((state) => state.valueOf(replica));
  return states.find((state, index) => {
    const isNewValue = values.indexOf(values[index + 1] ?? '') === index + 1;
    return isNewValue && states[index + 1]?.isLessSafeThan(state, replica);
  });
}

function* faultsOfStatements(history: History, findings: readonly FindingRow[]): Generator<string> {
  const { setting, monitor, changes } = history;
  const states = statesOf(history);
  const end = states.at(-1) as Cluster;
  const cuts = findings.filter(({ code }) => code === setting.code);

  const wasCut = (replica: Replica) => states.some((state, index) => states[index + 1]?.isLessSafeThan(state, replica));
  if (cuts.length > 0 && !REPLICAS.some(wasCut)) yield 'a cut is reported, but there was none';

  for (const { title, resourceTypeName, resourceName } of cuts) {
    const replicas = REPLICAS.filter(({ topic }) => resourceTypeName === 'TOPIC' && topic === `topic:${resourceName}`);
    const isBack = states.slice(0, -1).some((state) => replicas.every((replica) => state.valueOf(replica) === end.valueOf(replica)));
    if (title?.endsWith('(later undone)') && !isBack) yield 'a cut is called undone, but the old value is not back';
  }

  // Brokers with values of their own do differ. And if they are asked in turn, an undo outside the capture looks like a stale broker.
  const hasBrokerValues = changes.some(({ level }) => Number(level) > 0);
  const isUnambiguous = !monitor.takesTurns || changes.every(({ isCaptured }) => isCaptured);
  if (!hasBrokerValues && isUnambiguous && findings.some(({ code }) => code === 'brokers-disagree')) yield 'healthy brokers disagree';
}
