import { maxOf, unique } from '../../../base/collections.ts';
import { hostOf } from '../../../base/text/endpoint.ts';
import { commandLabel } from '../../../base/text/filter-words.ts';
import { mayHaveEffect, notBeforeOf } from '../../../configs/levels/change.ts';
import { clientIdentity } from '../../../contract/client-identity.ts';
import { type FindingCode, isCaveat } from '../../../contract/findings.ts';
import { isoTime } from '../../../contract/time.ts';
import { MAX_REPORT_ROWS } from '../../../limits.ts';
import type { Client } from '../../../request/request-info.ts';
import { type FindingLine, linesInForm } from '../../../wording/finding-lines.ts';
import { type Message, message } from '../../../wording/message.ts';
import { withSubjectWords } from '../../../wording/page-command.ts';
import { hasCommand, passagesOf, withFewCommands } from '../../../wording/passages.ts';
import type { LinkedText, ReportFinding, SubjectKey } from '../../../wording/report.ts';
import type { LinkedFinding } from '../../findings/link.ts';
import type { About, Finding } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';
import { ownPacket } from '../../scope/own-evidence.ts';
import { isPossibleProblem, type RenderedFinding } from '../shared/findings/finding-rows.ts';
import { millisOf } from './axis.ts';
import { startMillisOf } from './config-bands.ts';
import type { ReportContext } from './context.ts';

/** The commands of one step get at most this many lines. */
const MAX_COMMAND_LINES = 50;

/** These rules report lost or skipped records without `harm`, since the client may have accepted the loss. */
const LOSSES_WITHOUT_HARM = new Set<FindingCode>(['began-at-end', 'offsets-went-back']);

/** The findings of `summary`, in the same order. If there are too many, symptoms are dropped before causes. */
export function findingsOf(context: ReportContext, findings: readonly RenderedFinding[]): ReportFinding[] {
  const rankedFindings = findings.toSorted((one, other) => rank(one.linked) - rank(other.linked));
  const keptFindings = new Set(context.takeAndCountOmitted(rankedFindings, MAX_REPORT_ROWS, 'finding'));
  return findings.filter((each) => keptFindings.has(each)).map((each) => findingOf(context, each));
}

/** Caveats about the capture come first, then root causes, and then symptoms. */
function rank({ rule, cause }: LinkedFinding): number {
  if (isCaveat(rule)) return 0;
  return cause ? 2 : 1;
}

function findingOf(context: ReportContext, { linked, wording, endState, row }: RenderedFinding): ReportFinding {
  const { finding } = linked;
  const { id, causedBy, code, severity, see } = row;
  const isAboutLostRecords = finding.harm?.kind === 'records-lost' || LOSSES_WITHOUT_HARM.has(code);
  return {
    id,
    causedBy,
    code,
    severity,
    see: withSubjectWords(see),
    seeLabel: commandLabel(row),
    title: context.text(wording.title),
    lines: linesInForm(wording.lines, 'long').flatMap((line) => linesOf(context, line)),
    ...(wording.routine && { routine: context.text(wording.routine) }),
    ...(isPossibleProblem(linked) && { isPossibleProblem: true }),
    ...(finding.isAboutKeys && { isAboutKeys: true }),
    ...(isAboutLostRecords && { isAboutLostRecords }),
    ...(endState && { endState }),
    at: evidencePacket(context, finding),
    span: timeSpanOf(context, finding),
    subjects: [...new Set(subjectsOf(context, finding.about))],
    clients: unique(finding.about.clients ?? [], (client) => identityOf(context, client)),
  };
}

/** Each command of Kafka's tools becomes a line of its own, as on a terminal. Only such a line has `passages`. */
function linesOf(context: ReportContext, { label, text }: FindingLine<Message>): FindingLine<LinkedText>[] {
  if (!hasCommand(text)) return [{ label, text: context.linked(text) }];

  const countRest = (count: number) => message`and ${say.number(count)} more commands, which "summary --full" lists`;
  return withFewCommands(passagesOf(text), MAX_COMMAND_LINES, countRest).map((passage) => {
    const command = passage.isCommand ? context.command(passage.text) : null;
    if (command === null) return { label, text: context.linked(passage.text) };
    return { label, text: [command], passages: [{ text: command, isCommand: true }] };
  });
}

/** The packet that proves a finding, or else its first packet. Null if the finding's start is only a time, without a packet number. */
function evidencePacket({ model }: ReportContext, finding: Finding): ReportFinding['at'] {
  const { proof, first } = finding;
  const packet = proof ?? (first !== null && 'number' in first ? first : null);
  if (packet === null) return null;

  const { capture, number } = ownPacket(model, finding, packet);
  return { capture, number };
}

function timeSpanOf({ axis }: ReportContext, { first, last, configChanges = [] }: Finding): ReportFinding['span'] {
  const start = validMillis(first);
  if (start === null) return null;

  const notBefore = validMillis(notBeforeOf(configChanges, first));
  const end = Math.max(start, validMillis(last) ?? start);
  const axisEnd = axis.span?.end ?? end;
  const appliedUntil = maxOf(configChanges.filter(mayHaveEffect), ({ next }) => (next && startMillisOf(next)) ?? axisEnd);
  return { start, end, ...(notBefore !== null && { notBefore }), ...(appliedUntil > end && { appliedUntil }) };
}

function validMillis(time: Finding['last']): number | null {
  return time === null || isoTime(time) === null ? null : millisOf(time);
}

/** With the id and the host as the report shows them, which differ under `--redact`. */
function identityOf(context: ReportContext, { id, host }: Pick<Client, 'id' | 'host'>): string {
  return clientIdentity(id && context.label('client', id).name, context.label('host', host).name);
}

function subjectsOf(context: ReportContext, about: About): SubjectKey[] {
  const { brokers = [], servers = [], topics = [], groups = [], clients = [], hosts = [], errors = [], configKeys = [] } = about;
  const labels = [
    ...brokers.map((broker) => context.brokerLabel(broker)),
    ...servers.map((server) => context.brokerLabelAt(server)),
    ...topics.map((topic) => context.topicLabel(topic)),
    ...groups.map((group) => context.groupLabel(group)),
    ...clients.map(({ id }) => context.label('client', id)),
    ...hosts.map((host) => context.label('host', hostOf(host))),
  ];
  return [
    ...labels.map(({ subject }) => subject),
    ...errors.map((code): SubjectKey => `error ${context.text(say.error(code))}`),
    ...configKeys.map((key): SubjectKey => `config ${context.text(say.configKey(key))}`),
  ];
}
