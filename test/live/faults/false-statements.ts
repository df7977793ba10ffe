import { sumOf } from '../../../src/base/collections.ts';
import { hostOf } from '../../../src/base/text/endpoint.ts';
import type { FindingCode } from '../../../src/contract/findings.ts';
import type { FindingRow, HistoryRow } from '../../../src/contract/rows.ts';
import { between, checkRow, inAnyOrder, type Row, rowsOf, select, unknownOr } from './rows.ts';
import { countsOf, type FaultKind, type FinalLog, inPartition, type PartitionState, type Truth } from './truth.ts';
import type { Capture } from './views.ts';

const DEFAULT_RETENTION = '604800000';

/** Lists what the rows for a capture claim against the truth. A missing row or an unknown value is no fault here. */
export async function falseStatementsIn(truth: Truth, capture: Capture): Promise<string[]> {
  const traffic = await rowsOf('traffic', ...capture.files);
  const findings = await rowsOf<FindingRow>('summary', '--rows', 'finding', ...capture.files);
  const history = await rowsOf<HistoryRow>('timeline', '--rows', 'history', '--key', 'retention.ms', ...capture.files);
  return [
    ...truth.logs.flatMap((log) => checkPartition(truth, log, traffic, capture)),
    ...findings.filter((row) => FOUNDED[row.code]?.(truth, row, findings) === false).map(({ code, title }) => `${code}: ${title}`),
    ...(capture.hasFinalState ? checkOngoing(truth, findings) : []),
    ...history.flatMap((row) => checkRetention(truth, row, capture)),
  ];
}

/** Only the last fault can outlast a recording, by leaving its broker down. */
function checkOngoing({ states, faults }: Truth, findings: readonly FindingRow[]): string[] {
  const isBrokerDown = states.some(({ isr, replicas }) => isr.length < replicas.length);
  const isOutageOfOtherBroker = ({ code, server }: FindingRow) =>
    code.startsWith('broker-') && server !== undefined && hostOf(server) !== faults.at(-1)?.host;
  return findings
    .filter((row) => row.isOngoing && (!isBrokerDown || isOutageOfOtherBroker(row)))
    .map(({ title }) => `not still going on: ${title}`);
}

function checkPartition(truth: Truth, log: FinalLog, rows: readonly Row[], { hasFinalState }: Capture): string[] {
  const key = { type: 'partition', topic: log.topic, partition: log.partition };
  if (select(rows, key).length === 0) return [];
  const { produced, lost } = countsOf(truth, log);
  const { leader, replicas, isr } = inPartition(truth.states, log)[0] as PartitionState;
  const counts = { recordsProduced: between(0, produced.most), recordsLost: between(0, lost.most) };
  const state = { leader, replicas, isr: inAnyOrder(isr), logStartOffset: log.logStartOffset, highWatermark: log.values.length };
  const expected = Object.entries(hasFinalState ? { ...counts, ...state } : counts);
  return checkRow(rows, key, Object.fromEntries(expected.map(([member, value]) => [member, unknownOr(value)])));
}

type IsFounded = (truth: Truth, row: FindingRow, all: readonly FindingRow[]) => boolean;

const injected =
  (...kinds: FaultKind[]): IsFounded =>
  ({ faults }, { server, resourceTypeName, resourceName }) =>
    faults.some(
      ({ kind, host, topic }) =>
        kinds.includes(kind) && (resourceTypeName === 'TOPIC' ? topic === resourceName : server === undefined || hostOf(server) === host),
    );
const never: IsFounded = () => false;

/** The findings that the truth can refute. */
const FOUNDED: Partial<Record<FindingCode, IsFounded>> = {
  'broker-stopped': injected('stop', 'kill'),
  'topic-replaced': injected('recreation', 'hidden recreation'),
  'records-lost': (truth, _, all) => {
    const claimed = all.filter(({ code, severity }) => code === 'records-lost' && severity === 'problem');
    return sumOf(claimed, ({ count }) => count) <= sumOf(truth.logs, (log) => countsOf(truth, log).lost.most);
  },
  // Only the idempotent producer retries, and each retention is written once.
  'records-duplicated': (_, { title = '' }) => /\bmay\b/.test(title),
  'change-redundant': never,
  'change-undone': never,
  'change-without-effect': never,
  'brokers-disagree': never,
  'topic-by-asking': never,
  'version-refused': never,
  'login-wanted': never,
  'responses-out-of-order': never,
  'connection-limit': never,
  'advertised-unreachable': never,
  'reset-in-transit': never,
};

/**
 * Each value was written once, so it identifies its write. With the metadata log, the old value must be the one just before. Without
 * it, the capture may lack earlier writes, and can't show the order of concurrent ones.
 */
function checkRetention(truth: Truth, row: HistoryRow, { hasMetadataLog }: Capture): string[] {
  const { resourceName, from, to, clientId, effect } = row;
  const writes = truth.retentionWrites.filter(({ topic }) => topic === resourceName);
  const write = writes.find(({ value }) => value === to.value);
  const fault = (text: string) => [`retention.ms of ${resourceName}, ${from.value} → ${to.value} by ${clientId}: ${text}`];
  if (write === undefined) {
    const isRecreated = truth.faults.some(({ kind, topic }) => kind.endsWith('recreation') && topic === resourceName);
    return isRecreated && to.isSet !== true && !writes.some((each) => each.clientId === clientId) ? [] : fault('no such change');
  }
  if (clientId !== null && clientId !== write.clientId) return fault('wrong author');
  if (effect === 'none' || effect === 'not-applied') return fault(`the effect is not "${effect}"`);
  const previous = writes.slice(0, writes.indexOf(write)).findLast(({ generation }) => generation === write.generation);
  const credible = hasMetadataLog
    ? [previous?.value ?? DEFAULT_RETENTION]
    : [DEFAULT_RETENTION, ...writes.filter(({ round }) => round <= write.round).map(({ value }) => value)];
  return from.value === null || credible.includes(from.value) ? [] : fault('wrong old value');
}
