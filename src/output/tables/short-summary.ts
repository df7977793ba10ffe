// The short summary says each thing once. It omits a table that only repeats the findings above it. If something went wrong, it also
// omits the tables that have nothing to do with that. `--full` has them all.

import { type FindingCode, isCaveat } from '../../contract/findings.ts';
import type { AlterationRow, FindingRow, SummaryRow } from '../../contract/rows.ts';
import type { LabelledFindingRow } from '../../wording/finding-lines.ts';
import { detailedFindings } from './finding-table.ts';

type Tests = {
  readonly [Type in SummaryRow['type']]?: (row: Extract<SummaryRow, { type: Type }>) => boolean;
};

/** The findings that say who wrote which config, or whose write was refused. */
const WRITE_FINDINGS: readonly FindingCode[] = [
  'change-broke-requests',
  'change-redundant',
  'config-changed',
  'configs-reset',
  'request-refused',
  'retention-cut',
  'right-missing',
  'safety-lowered',
];
const HANDSHAKE_FINDINGS: readonly FindingCode[] = ['tls-refused', 'tls-to-plain'];

/** The types of rows whose table is omitted, because none of their rows adds anything. `findings` are those under "What stands out". */
export function omittedRowTypes(rows: readonly { readonly type: string }[], findings: readonly LabelledFindingRow[]): Set<string> {
  const hasIncident = findings.some((row) => row.severity === 'problem' && !isCaveat(row));
  const tests = hasIncident ? testsBesideIncident(findings) : testsWithoutIncident(detailedFindings(findings));

  const omitted = new Set(Object.keys(tests));
  for (const row of rows) {
    const addsSomething = tests[row.type as keyof Tests] as ((each: typeof row) => boolean) | undefined;
    if (omitted.has(row.type) && addsSomething?.(row)) omitted.delete(row.type);
  }
  return omitted;
}

/** For each type of row, whether a row adds something to the notices. */
function testsWithoutIncident(shown: readonly FindingRow[]): Tests {
  const isShown = (code: FindingCode, isAbout: (finding: FindingRow) => boolean) =>
    shown.some((each) => each.code === code && isAbout(each));

  return {
    alteration: (row) => !shown.some((finding) => reportsWrite(finding, row)),
    client: ({ storm, clientId }) => !storm || !isShown('config-storm', (finding) => finding.clientId === clientId),
    notKafka: ({ server }) => !isShown('not-a-kafka-client', (finding) => finding.server === server),
  };
}

/** For each type of row, whether a row adds something to the problems and their symptoms. */
function testsBesideIncident(findings: readonly LabelledFindingRow[]): Tests {
  const harmful = findings.filter(({ severity, causedBy }) => severity === 'problem' || causedBy);
  const topics = new Set(harmful.flatMap((row) => (row.resourceTypeName === 'TOPIC' ? [row.resourceName] : [])));
  const concernsGroups = harmful.some(({ isAboutGroups }) => isAboutGroups);
  const serversWithHandshakeFinding = new Set(findings.flatMap((row) => (HANDSHAKE_FINDINGS.includes(row.code) ? [row.server] : [])));

  return {
    // A config write with a response is already a finding. `errorName` is null if it had no response.
    alteration: ({ errorName }) => errorName === null,
    created: ({ topic, errorName }) => errorName === null || (errorName === 'NONE' && topics.has(topic)),
    // A group's first generation is just its start.
    rebalance: ({ generation }) => concernsGroups && generation !== 1,
    client: () => false,
    notKafka: () => false,
    tls: ({ server, certificate, clientCertificate, clientHost, reason }) => {
      const isFailedHandshake = clientHost !== undefined;
      if (!isFailedHandshake) return reason !== 'no-key-log';
      return Boolean(certificate ?? clientCertificate) || !serversWithHandshakeFinding.has(server);
    },
  };
}

/** A finding about several requests or resources only sums them up, so it covers the row of just its first packet and resource. */
function reportsWrite(finding: FindingRow, write: AlterationRow): boolean {
  if (!WRITE_FINDINGS.includes(finding.code) || write.errorName === null) return false;

  const isSameRequest = finding.clientId === write.clientId && finding.packet === write.packet && finding.capture === write.capture;
  return isSameRequest && finding.resourceName === write.resourceName;
}
