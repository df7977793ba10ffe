// The finding, the client and the exchange that the report shows until the reader chooses others.

import { isSecurityRisk } from '../contract/findings.ts';
import type { ListedExchange, Report } from '../output/report/report.ts';
import type { ReportFinding, SubjectPage } from '../wording/report.ts';
import { packetKey } from '../wording/report.ts';
import { clientKey } from '../wording/steps.ts';
import type { MenuEntry } from './client-menu.ts';
import { withSymptoms } from './context.ts';
import { isSentBy } from './subjects.ts';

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

/** The client whose trace is shown. A chosen client id or host limits the choice, but may still stand for several clients. */
export function defaultClient(report: Report, menu: readonly MenuEntry[], subject?: SubjectPage): MenuEntry | undefined {
  const ofSubject = menu.filter(({ steps: [first] }) => subject && isSentBy(subject, first));
  const candidates = ofSubject.length > 0 ? ofSubject : menu;

  const byKey = new Map(candidates.map((entry) => [entry.key, entry]));
  const [preferred] = preferredClients(report).flatMap((key) => byKey.get(key) ?? []);
  return preferred ?? candidates[0];
}

/** The {@link clientKey} of the clients of the first finding and its symptoms, of the default exchange, and of the other findings. */
function preferredClients(report: Report): string[] {
  const exchange = defaultExchange(report);
  const senders = exchange ? [clientKey(exchange)] : [];
  const senderFirst = ({ clients }: ReportFinding) => [...senders.filter((sender) => clients.includes(sender)), ...clients];
  return [...firstWithSymptoms(report).flatMap(senderFirst), ...senders, ...report.findings.flatMap(({ clients }) => clients)];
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
