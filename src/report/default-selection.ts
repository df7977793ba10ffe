// The finding, the client and the exchange that the report shows until the reader chooses others.

import { groupBy, unique } from '../base/collections.ts';
import { isSecurityRisk } from '../contract/findings.ts';
import type { ListedExchange, Report } from '../output/report/report.ts';
import type { ReportFinding } from '../wording/report.ts';
import { packetKey } from '../wording/report.ts';
import { clientKey } from '../wording/steps.ts';
import { withSymptoms } from './context.ts';

/** Security risks and routine events have lists of their own. */
export function isListedCause(finding: ReportFinding): boolean {
  return finding.causedBy === null && !isSecurityRisk(finding) && finding.routine === undefined;
}

/** The finding at the top of the report, which starts open. */
export function firstFinding({ findings }: Report): ReportFinding | undefined {
  return findings.find(isListedCause) ?? findings.find(isSecurityRisk);
}

/** The evidence for the first finding or one of its symptoms, or else the first DescribeConfigs. */
export function defaultExchange(report: Report): ListedExchange | undefined {
  const [evidence] = firstWithSymptoms(report).flatMap((finding) => evidenceFor(finding, report) ?? []);
  return evidence ?? report.exchanges.find(({ api }) => api === 'DescribeConfigs');
}

/**
 * The {@link clientKey} of a client that the first finding or one of its symptoms names, or else of the sender of the default exchange.
 * A finding names a client id without its host. If several hosts use the id, only the sender of the exchange is known to be the right one.
 */
export function defaultClient(report: Report): string | undefined {
  const exchange = defaultExchange(report);
  const sender = exchange && clientKey(exchange);
  const stepsBySubject = groupBy(report.steps, ({ clientId }) => `client ${clientId}`);
  for (const { subjects } of firstWithSymptoms(report)) {
    const clientsOfEachId = subjects.map((subject) => unique(stepsBySubject.get(subject) ?? [], clientKey));
    if (clientsOfEachId.flat().some((client) => client === sender)) return sender;
    const [onOneHost] = clientsOfEachId.find((clients) => clients.length === 1) ?? [];
    if (onOneHost !== undefined) return onOneHost;
  }
  return sender;
}

function firstWithSymptoms(report: Report): ReportFinding[] {
  const first = firstFinding(report);
  return first ? withSymptoms(first, report.findings) : [];
}

/** Undefined if the evidence is not a Kafka request, as for a network fault, or is not in the report's sample. */
function evidenceFor({ at }: ReportFinding, { proofs, exchanges }: Report): ListedExchange | undefined {
  const id = at && proofs[packetKey(at)];
  return exchanges.find((exchange) => exchange.id === id);
}
