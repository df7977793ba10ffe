import { aclChange, connectionFrom } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { changed } from '../../helpers/group-lab.ts';
import { type ScriptedConnection, type ScriptedExchange, saslAuthenticate, saslHandshake } from '../../helpers/lab.ts';
import { authorizes, type Binding, bindingId, includesBinding, type Need, withoutBinding } from './acl-authorizer.ts';
import { CLIENTS } from './acl-clients.ts';
import { type History, senderOf } from './acl-histories.ts';

// Turns a history into a capture, and keeps the truth beside it.

const RUNS_PER_STATE = 5;
const RUN_SECONDS = 3;
const REQUEST_SECONDS = 0.05;
const FIRST_PORT = 30_000;

const RESOURCE_TYPES = { topic: 2, group: 3, cluster: 4, 'transactional-id': 5 };
const OPERATIONS: Readonly<Record<string, number>> = { ALL: 2, READ: 3, WRITE: 4, DESCRIBE: 8, DescribeConfigs: 10 };

export interface Run {
  /** Seconds from the start of the capture. */
  readonly at: number;
  readonly isLoginRefused: boolean;
  readonly refused: readonly Need[];
}

export interface Simulation {
  readonly connections: readonly ScriptedConnection[];
  readonly runs: readonly Run[];
  /** The true ACLs at the end. */
  readonly acls: readonly Binding[];
  /** The ids of the ACLs whose last change is in the capture, and of those that a captured request ever changed. */
  readonly lastChangedInCapture: ReadonlySet<string>;
  readonly everChangedInCapture: ReadonlySet<string>;
}

export function simulate(history: History): Simulation {
  const { id } = CLIENTS[history.client];
  const connections: ScriptedConnection[] = [];
  const oldConnection: ScriptedExchange[] = [];
  const runs: Run[] = [];
  const lastChangedInCapture = new Set<string>();
  const everChangedInCapture = new Set<string>();
  const administer = (scripted: ScriptedExchange) =>
    connections.push(connectionFrom('ops', [...login(scripted.at - 0.1, 'ops'), scripted]));
  const addresses = () => addressesOf(history, FIRST_PORT + connections.length);
  let { acls, hasWrongPassword } = history;

  for (const change of [null, ...history.changes]) {
    const changedAt = runs.length * RUN_SECONDS;
    if (change?.target === 'password') {
      hasWrongPassword = !hasWrongPassword;
    } else if (change) {
      const { target, isCaptured } = change;
      const exists = includesBinding(acls, target);
      acls = exists ? withoutBinding(acls, target) : [...acls, target];
      lastChangedInCapture.delete(bindingId(target));
      if (isCaptured) {
        administer(aclChange(changedAt, exists ? 'DeleteAcls' : 'CreateAcls', fieldsOf(target)));
        lastChangedInCapture.add(bindingId(target));
        everChangedInCapture.add(bindingId(target));
      }
    }
    if (change === null && history.listing === 'first') administer(listing(RUN_SECONDS, acls));

    for (let count = 0; count < RUNS_PER_STATE; count++) {
      const at = runs.length * RUN_SECONDS + 1;
      const { script, refused } = hasWrongPassword ? { script: [], refused: [] } : runClient(history, acls, at, runs.length);
      runs.push({ at, isLoginRefused: hasWrongPassword, refused });
      if (history.hasLogin) connections.push(connectionFrom(id, [...login(at, 'ann', hasWrongPassword), ...script], addresses()));
      else oldConnection.push(...script);
    }
  }

  if (history.listing === 'last') administer(listing((runs.length - 1) * RUN_SECONDS, acls));
  if (!history.hasLogin) connections.push(connectionFrom(id, oldConnection, { ...addresses(), handshake: false, closedBy: null }));
  return { connections, runs, acls, lastChangedInCapture, everChangedInCapture };
}

function addressesOf(history: History, port: number): Partial<ScriptedConnection> {
  const { host } = senderOf(history);
  return history.network === 'IPv4' ? { client: `${host}:${port}` } : { client: `[${host}]:${port}`, server: '[2001:db8::1]:9092' };
}

function runClient(history: History, acls: readonly Binding[], startAt: number, run: number) {
  const script: ScriptedExchange[] = [];
  const refused: Need[] = [];
  for (const [index, { need, error, isConcurrent, exchanges }] of CLIENTS[history.client].requests.entries()) {
    const isAllowed = authorizes(acls, senderOf(history), need);
    script.push(...exchanges(startAt + (index + 1) * REQUEST_SECONDS, isAllowed ? 0 : error, run));
    if (!isAllowed) refused.push(need);
    if (refused.length > 0 && !isConcurrent) break;
  }
  return { script, refused };
}

/** The broker finds a wrong password in the client's final message. */
function login(at: number, user: string, isRefused = false): ScriptedExchange[] {
  const errorCode = isRefused ? errorCodeOf('SASL_AUTHENTICATION_FAILED') : 0;
  return [
    saslHandshake(at, 'SCRAM-SHA-512'),
    saslAuthenticate(at + 0.01, `n,,n=${user},r=client`, 'r=clientserver,s=c2FsdA==,i=8192'),
    saslAuthenticate(at + 0.02, 'c=biws,r=clientserver,p=AAAA', isRefused ? '' : 'v=AAAA', errorCode),
  ];
}

function fieldsOf({ type, name, isPrefixed, principal, host, operation, effect }: Binding) {
  return {
    resourceType: RESOURCE_TYPES[type],
    resourceName: name,
    patternType: isPrefixed ? 4 : 3,
    principal,
    host,
    operation: OPERATIONS[operation] ?? 0,
    permissionType: effect === 'deny' ? 2 : 3,
  };
}

function listing(at: number, acls: readonly Binding[]): ScriptedExchange {
  const resources = acls.map(fieldsOf).map((fields) => ({ ...fields, acls: [fields] }));
  return changed(aclChange(at, 'DescribeAcls'), {}, { resources });
}
