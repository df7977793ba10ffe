import type { FindingRow } from '../../../src/contract/rows.ts';
import { timeAt } from '../../helpers/lab.ts';
import { findingsIn } from '../rules/scene.ts';
import { wordingFaults } from '../rules/wording.ts';
import {
  type AclCommand,
  afterCommands,
  authorizes,
  type Binding,
  bindingId,
  includesBinding,
  matches,
  type Need,
  parseCommand,
} from './acl-authorizer.ts';
import { CLIENTS, type SimulatedClient } from './acl-clients.ts';
import { type History, historyText, NETWORKS, senderOf, USER } from './acl-histories.ts';
import { type Run, type Simulation, simulate } from './acl-simulation.ts';

// Runs the advised commands on the true ACLs at the end of a history, and lists the laws that the findings break.

interface Case extends Simulation {
  readonly history: History;
  readonly lastRun: Run;
  readonly findings: readonly FindingRow[];
}

/** One line for each broken law, with its history. */
export async function brokenLawsIn(histories: readonly History[]): Promise<string[]> {
  const lines: string[] = [];
  for (const history of histories) {
    const simulation = simulate(history);
    const findings = await findingsIn(simulation.connections);
    const laws = brokenLaws({ ...simulation, history, lastRun: simulation.runs.at(-1) as Run, findings });
    lines.push(...Array.from(new Set(laws), (law) => `${law}: ${historyText(history)}`));
  }
  return lines;
}

function* brokenLaws(each: Case): Generator<string> {
  const aclFindings = each.findings.filter(({ code }) => code === 'right-missing' || code === 'change-broke-requests');
  const loginFindings = each.findings.filter(({ code }) => code === 'login-refused');
  yield* [...aclFindings, ...loginFindings].flatMap(wordingFaults);

  yield* stateLaws(each, loginFindings, ({ isLoginRefused }) => isLoginRefused);
  const asksForPassword = loginFindings.some(({ advice }) => /^Correct/.test(advice ?? ''));
  if (each.lastRun.isLoginRefused && !asksForPassword) yield 'a wrong password gets no advice';
  if (!each.lastRun.isLoginRefused && asksForPassword && !hasRelapsed(each.runs)) yield 'not stale: the password is right now';

  // While the login fails, the capture can't show what the ACLs do.
  if (each.lastRun.isLoginRefused) return;
  yield* stateLaws(each, aclFindings, ({ refused }) => refused.length > 0);
  yield* commandLaws({ ...each, findings: aclFindings });
}

/** Whether the login failed again after it had been corrected. That looks like two processes with one client id. */
function hasRelapsed(runs: readonly Run[]): boolean {
  return /x\.+x/.test(runs.map(({ isLoginRefused }) => (isLoginRefused ? 'x' : '.')).join(''));
}

/** The marks "ongoing" and "ended". */
function* stateLaws({ runs, lastRun }: Case, findings: readonly FindingRow[], hasFailed: (run: Run) => boolean): Generator<string> {
  const pattern = runs.map((run) => (hasFailed(run) ? 'x' : '.')).join('');
  const isOngoing = findings.some((finding) => finding.isOngoing);
  const ended = findings.filter(({ hasEnded }) => hasEnded);

  if (pattern.includes('x') !== findings.length > 0) yield 'there must be a finding exactly if something failed';
  if (hasFailed(lastRun) !== isOngoing) yield `ongoing: the mark is ${isOngoing}`;
  if (ended.some(({ lastTime }) => (lastTime ?? '') >= timeAt(lastRun.at))) yield 'ended: the fault is not over';
  if (hasFailed(lastRun) && ended.length === findings.length) yield 'ended: no finding is left for the lasting fault';
  if (ended.some(({ commands }) => commands.length > 0)) yield 'not stale: an ended fault has a command';

  const hasOnlyOneCure = /^\.*x{5}\.+$/.test(pattern);
  if (hasOnlyOneCure && ended.length < findings.length) yield 'ended: a cure is not recognised';
}

function* commandLaws(each: Case): Generator<string> {
  const { history, lastRun, findings } = each;
  const lines = findings.flatMap(({ commands }) => commands);
  if (lastRun.refused.length === 0) {
    if (lines.length > 0) yield 'not stale: a cured fault has a command';
    return;
  }

  const client: SimulatedClient = CLIENTS[history.client];
  if (client.hasWrongName) {
    if (lines.length > 0) yield `least: a wrong name gets a command (${lines})`;
    if (!findings.some(({ advice }) => /correct the name/i.test(advice ?? ''))) yield 'cures: the name is not blamed';
    return;
  }

  const parsed = lines.map((line) => parseCommand(history.hasLogin ? line : line.replace('User:NAME', USER)));
  if (lines.length === 0) yield 'command: there is none';
  if (parsed.includes(null)) yield `command: one cannot be pasted (${lines})`;

  const commands = parsed.filter((command) => command !== null);
  yield* staleCommands(each, commands);
  yield* excessRights(each, commands);
  yield* excessHosts(each, commands);
  yield* remainingRefusals(each, commands);
}

function* staleCommands({ history, acls, lastChangedInCapture }: Case, commands: readonly AclCommand[]): Generator<string> {
  const isShown = (acl: Binding) => history.listing === 'last' || lastChangedInCapture.has(bindingId(acl));
  for (const command of commands) {
    if (command.action === 'list') continue;

    const { action, acl } = command;
    if (action === 'remove' && isShown(acl) && !includesBinding(acls, acl)) yield `not stale: ${bindingId(acl)} is gone`;

    const knownAllows = acls.filter((other) => other.effect === 'allow' && isShown(other));
    if (action === 'add' && history.hasLogin && knownAllows.some((other) => matches(other, senderOf(history), acl)))
      yield `not stale: ${bindingId(acl)} is granted already`;
  }
}

/** Only the undo of a captured change may give more than the client needs. */
function* excessRights(each: Case, commands: readonly AclCommand[]): Generator<string> {
  const { id, needs } = CLIENTS[each.history.client];
  const isUndo = (command: AclCommand) => command.action !== 'list' && each.everChangedInCapture.has(bindingId(command.acl));
  const afterUndo = afterCommands(each.acls, commands.filter(isUndo));
  const afterAll = afterCommands(each.acls, commands);
  // For a client whose purpose the capture doesn't show, a command may be only for the case that it consumes.
  const hasChoice = !id.startsWith('adminclient-') && each.findings.some(({ advice }) => advice?.includes('Only in that case'));
  const conditionalOperations = hasChoice ? ['READ'] : [];

  for (const need of needs) {
    const neededOperations = [need.operation, 'DESCRIBE', ...conditionalOperations];
    for (const [principal, name, operation] of combinations(need)) {
      const access = { ...need, name, operation };
      const sender = { ...senderOf(each.history), principal };
      const isNeeded = principal === USER && name === need.name && neededOperations.includes(operation);
      const isGained = authorizes(afterAll, sender, access) && !authorizes(afterUndo, sender, access);
      if (isGained && !isNeeded) yield `least: ${principal} gains ${operation} on ${name}`;
      if (authorizes(each.acls, sender, access) && !authorizes(afterAll, sender, access)) yield 'least: somebody loses a right';
    }
  }
}

/** If the capture shows that the user is or was allowed an access from certain hosts, no new ALLOW admits a further one. */
function* excessHosts({ history, acls, everChangedInCapture }: Case, commands: readonly AclCommand[]): Generator<string> {
  const changed = history.changes.flatMap(({ target }) => (target === 'password' ? [] : [target]));
  const listed = { never: [], first: history.acls, last: acls }[history.listing];
  const shown = [...listed, ...changed.filter((acl) => everChangedInCapture.has(bindingId(acl)))];
  const restricted = shown.filter(({ effect, host }) => effect === 'allow' && host !== '*');
  const neighbour = { principal: USER, host: NETWORKS[history.network].neighbour };

  for (const command of commands) {
    if (command.action !== 'add' || everChangedInCapture.has(bindingId(command.acl))) continue;

    const isRestricted = restricted.some((acl) => matches({ ...acl, host: '*' }, neighbour, command.acl));
    if (isRestricted && matches(command.acl, neighbour, command.acl)) yield `least: ${bindingId(command.acl)} admits another host`;
  }
}

function combinations({ name }: Need): (readonly [principal: string, name: string, operation: string])[] {
  const operations = ['DESCRIBE', 'READ', 'WRITE', 'DELETE', 'DescribeConfigs'];
  return [USER, 'User:bob'].flatMap((principal) =>
    [name, `${name}-archive`].flatMap((each) => operations.map((operation) => [principal, each, operation] as const)),
  );
}

/** If the capture has the login and ends with a list of all ACLs, the commands must cure. Otherwise a list of the ACLs will do. */
function* remainingRefusals({ history, acls, lastRun, lastChangedInCapture }: Case, commands: readonly AclCommand[]): Generator<string> {
  const after = afterCommands(acls, commands);
  for (const need of lastRun.refused.filter((each) => !authorizes(after, senderOf(history), each))) {
    const denies = after.filter((acl) => acl.effect === 'deny' && matches(acl, senderOf(history), need));
    const isWideAndOld = (acl: Binding) => (acl.isPrefixed || acl.principal !== USER) && !lastChangedInCapture.has(bindingId(acl));
    const isCurable = history.hasLogin && history.listing === 'last' && !denies.some(isWideAndOld);
    if (isCurable) yield `cures: ${need.operation} on ${need.name} is still refused`;

    const hasCommand = commands.some((command) => (command.action === 'list' ? command.resource : command.acl).type === need.type);
    if (!hasCommand) yield `command: there is none for ${need.name}`;
  }
}
