import { argumentsOf, withCommand, withSuggestedPage } from '../../base/text/filter-words.ts';
import { isSecurityRisk } from '../../contract/findings.ts';
import type { FindingRow } from '../../contract/rows.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import type { PacketNames } from '../../request/instants.ts';
import type { FindingLabel, LabelledFindingRow } from '../../wording/finding-lines.ts';
import { literal, type Message, messageText, withMessages } from '../../wording/message.ts';
import { withPatternsAmong } from '../../wording/service-name.ts';
import { withCluster } from '../findings/clusters.ts';
import { tryRule } from '../findings/failed-checks.ts';
import { type Fold, fold, isFolded } from '../findings/fold.ts';
import { type Linked, link } from '../findings/link.ts';
import { render, type Wording } from '../findings/render.ts';
import type { Finding, Rule } from '../findings/rule.ts';
import { withConfigValues } from '../findings/wording/config-values.ts';
import { memoized } from '../model/model.ts';
import { rules } from '../rules/index.ts';
import { chosenFindings } from '../scope/chosen-findings.ts';
import type { Scope } from '../scope/scope.ts';
import { suggestedPage } from '../scope/suggested-page.ts';
import { suggestion } from '../scope/suggestion.ts';
import * as say from '../wording/say.ts';
import { knownIds } from '../wording/services.ts';

export interface Found {
  readonly linked: Linked;
  readonly wording: Wording;
  readonly row: FindingRow;
}

/** Runs the rules on the whole capture. The worst finding is first, and each symptom follows its cause. */
export const linkedFindings = memoized((model) => {
  const completed = (finding: Finding) => withCluster(model, withConfigValues(model, finding));
  const findingsOf = (rule: Rule) => Array.from(rule.find(model), (finding) => ({ rule, finding: completed(finding) }));
  return link(rules.flatMap((rule) => tryRule(model, rule, () => findingsOf(rule)) ?? []));
});

/** How many problems the filter leaves out. */
export function hiddenProblems(scope: Scope): number {
  const all = linkedFindings(scope.model);
  const chosen = chosenFindings(all, scope);
  return all.filter((each) => each.cause === null && each.finding.harm && !chosen.has(each)).length;
}

/** The findings that match the filter, in the order of {@link linkedFindings}. */
export function findingsIn(scope: Scope, packets: PacketNames): Found[] {
  const all = linkedFindings(scope.model);
  const ids = new Map(all.map((linked, index) => [linked, `f${index + 1}`]));
  const chosen = chosenFindings(all, scope);
  return all.filter((linked) => chosen.has(linked)).map((linked) => foundOf(linked, (each) => ids.get(each) as string, scope, packets));
}

/** Leaves out that the capture has no Kafka connection, if failed connections explain that. */
export function withoutRedundant(all: readonly Found[]): readonly Found[] {
  const hasFailure = all.some(({ linked: { finding } }) => finding.harm && finding.about.servers?.length);
  return hasFailure ? all.filter(({ linked }) => !linked.finding.isAboutNoKafka) : all;
}

/** Findings as people read them: those of one kind are folded into one, which has the id of the first, and security risks come last. */
export function foldedFindings(all: readonly Found[], scope: Scope, packets: PacketNames): Found[] {
  const originals = new Map(withoutRedundant(all).map((found) => [found.linked, found]));
  const folds = fold(scope.model, [...originals.keys()]);
  for (const each of folds) originals.set(each, originals.get(each.members[0]) as Found);
  const idOf = (linked: Linked) => originals.get(linked)?.row.id as string;
  const isChanged = (each: Fold) => isFolded(each) || each.cause !== null || each.members[0].symptoms.length > 0;
  return folds
    .map((each) => (isChanged(each) ? foundOf(each, idOf, scope, packets) : (originals.get(each) as Found)))
    .sort((one, other) => Number(isSecurityRisk(one.row)) - Number(isSecurityRisk(other.row)));
}

/** Adds the lines to a finding's row. A copy of the row would lose its messages and commands, which are not enumerable. */
export function labelledRow({ row, wording, linked }: Found): LabelledFindingRow {
  const lines = wording.lines.map(({ text, ...line }) =>
    withMessages({ ...line, text: messageText(text) }, { label: literal(line.label), text }),
  );
  return Object.assign(row, { lines, isAboutKeys: linked.finding.isAboutKeys === true });
}

function foundOf(linked: Linked, idOf: (linked: Linked) => string, scope: Scope, packets: PacketNames): Found {
  const { rule, finding, cause } = linked;
  const { count, first, last, harm } = finding;
  const narrowed = (words: Message) => withPatternsAmong(words, () => knownIds(scope.model));
  const rendered = render(linked);
  const wording = {
    title: narrowed(rendered.title),
    lines: rendered.lines.map((line) => ({ ...line, text: narrowed(line.text) })),
    text: narrowed(rendered.text),
    routine: rendered.routine && narrowed(rendered.routine),
  };
  const { lines, ...messages } = wording;
  const parts = { cause: textUnder('Cause', lines), probableCause: textUnder('Probably', lines), advice: textUnder('Do', lines) };
  const command = suggestion(finding, scope);
  const row: FindingRow = {
    type: 'finding',
    code: rule.code,
    severity: harm && cause === null ? 'problem' : 'notice',
    text: messageText(wording.text),
    title: messageText(wording.title),
    count,
    firstTime: first && isoTime(first),
    lastTime: last && isoEndTime(first ?? last, last),
    ...(first !== null && 'number' in first ? packets.ref(first) : { packet: null }),
    ...optionalMembers(finding),
    see: command === null ? [] : argumentsOf(command),
    id: idOf(linked),
    causedBy: cause && idOf(cause),
    ...(wording.routine && { routine: messageText(wording.routine) }),
    cause: parts.cause && messageText(parts.cause),
    probableCause: parts.probableCause && messageText(parts.probableCause),
    advice: parts.advice && messageText(parts.advice),
  };
  // What folded findings have in common, such as their client, may be named only in their text.
  const title = isFolded(linked) ? [...finding.title, ...wording.text] : finding.title;
  withSuggestedPage(row, suggestedPage({ ...finding, title }, scope));
  return { linked, wording, row: withCommand(withMessages(row, { ...messages, ...parts }), command) };
}

function textUnder(label: FindingLabel, lines: Wording['lines']): Message | null {
  const texts = lines.filter((line) => line.label === label).map(({ text }) => text);
  return texts.length === 0 ? null : say.joined(' ', ...texts);
}

function optionalMembers({ client, server, clusterId, clientId, principal, resourceTypeName, resourceName }: Finding): Partial<FindingRow> {
  const members = {
    client,
    server: server?.address,
    serverName: server?.name ?? undefined,
    clusterId,
    clientId,
    principal,
    resourceTypeName,
    resourceName,
  };
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined));
}
