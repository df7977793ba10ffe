// Builds the one finding that stands for several of the same kind. fold.ts decides which findings belong together.

import { isNonEmpty, type NonEmpty, sumOf, unique } from '../../base/collections.ts';
import type { Instant } from '../../contract/time.ts';
import { elapsed, isKnownBefore } from '../../request/instants.ts';
import { type Message, message, typed } from '../../wording/message.ts';
import type { Model } from '../model/model.ts';
import * as say from '../names/say.ts';
import type { Evidence } from './evidence.ts';
import { tryRule } from './failed-checks.ts';
import type { LinkedFinding } from './link.ts';
import type { About, Finding, PartialFinding, Rule } from './rule.ts';

/** The titles of this many findings are quoted after that of the first. */
const MAX_QUOTED_TITLES = 2;
/** The most subjects that are named for the findings whose titles are not quoted. */
const MAX_NAMED_SUBJECTS = 8;

/** The first and worst of the findings, extended by the subjects, counts, times and evidence of the others. */
export function mergeFindings(model: Model, members: NonEmpty<LinkedFinding>): Finding {
  const [{ rule, finding: worst }] = members;
  if (members.length === 1) return worst;

  const others = members.slice(1).map(({ finding }) => finding);
  const findings: NonEmpty<Finding> = [worst, ...others];
  const proofs = findings.map(({ proof }) => proof ?? null);
  const allHaveProof = proofs.every((proof) => proof !== null);
  const otherEvidence = others.map(({ evidence }) => evidence).filter((evidence) => evidence !== null);

  return {
    ...worst,
    about: mergeAbout(findings),
    configChanges: findings.flatMap(({ configChanges = [] }) => configChanges),
    count: sumOf(findings, ({ count }) => count),
    first: earliest(findings.map(({ first }) => first)),
    last: latest(findings.map(({ last }) => last)),
    proof: allHaveProof ? earliest(proofs) : null,
    evidence: worst.evidence && mergeEvidence([worst.evidence, ...otherEvidence]),
    course: findings.flatMap(({ course = [] }) => course),
    ...summarize(model, rule, findings),
  };
}

function mergeAbout(findings: readonly Finding[]): Required<About> {
  return {
    brokers: unionOf(findings, ({ brokers }) => brokers),
    servers: unionOf(findings, ({ servers }) => servers),
    topics: unionOf(findings, ({ topics }) => topics),
    groups: unionOf(findings, ({ groups }) => groups),
    clients: unionOf(findings, ({ clients }) => clients),
    clientIds: unionOf(findings, ({ clientIds }) => clientIds),
    hosts: unionOf(findings, ({ hosts }) => hosts),
    resources: unionOf(findings, ({ resources }) => resources),
    errors: unionOf(findings, ({ errors }) => errors),
    configKeys: unionOf(findings, ({ configKeys }) => configKeys),
  };
}

function unionOf<Item>(findings: readonly Finding[], pick: (about: About) => readonly Item[] | undefined): Item[] {
  return [...new Set(findings.flatMap(({ about }) => pick(about) ?? []))];
}

/** Ignores nulls. */
function earliest<Time extends Instant>(times: readonly (Time | null)[]): Time | null {
  return times.reduce((earliestSoFar, time) => (earliestSoFar === null || isKnownBefore(time, earliestSoFar) ? time : earliestSoFar));
}

/** Null if the first time is null. Later nulls are ignored. */
function latest(times: readonly (Instant | null)[]): Instant | null {
  return times.reduce((latestSoFar, time) => (isKnownBefore(latestSoFar, time) ? time : latestSoFar));
}

/**
 * The view of the first finding, with filters that are wide enough for all of them. An empty or absent filter selects everything, so a
 * filter is kept only if every finding has it.
 */
function mergeEvidence(parts: NonEmpty<Evidence>): Evidence {
  const [first] = parts;
  const commonValue = <Value>(pick: (evidence: Evidence) => Value) => (unique(parts, pick).length === 1 ? pick(first) : undefined);
  const allHaveClients = parts.every(({ clients }) => clients?.length);
  const allHaveRequests = parts.every(({ counted }) => counted);

  return {
    ...first,
    ...(first.view === 'lines' && { apis: mergeApis(parts) }),
    clients: allHaveClients ? parts.flatMap(({ clients }) => clients ?? []) : [],
    counted: allHaveRequests ? parts.flatMap(({ counted }) => counted ?? []) : undefined,
    host: commonValue(({ host }) => host),
    server: commonValue(({ server }) => server),
    resource: commonValue(({ resource }) => resource),
    since: earliest(parts.map(({ since }) => since ?? null)),
  };
}

function mergeApis(parts: readonly Evidence[]): number[] {
  const apiLists = parts.map((evidence) => (evidence.view === 'lines' ? [...(evidence.apis ?? [])] : []));
  return apiLists.every(isNonEmpty) ? apiLists.flat() : [];
}

/** The title and text of the merged finding: the rule's own summary if it has one, otherwise a generic one. */
function summarize(model: Model, rule: Rule, findings: NonEmpty<Finding>): PartialFinding {
  const [{ series }] = findings;
  // Findings with the same `series` are episodes of one recurring event.
  const isOneSeries = series !== undefined && findings.every((finding) => finding.series === series);

  if (isOneSeries) {
    const seriesSummary = tryRule(model, rule, () => rule.sumUpSeries?.(findings, model));
    return seriesSummary ?? worstEpisode(model, findings);
  }
  const summary = tryRule(model, rule, () => rule.sumUp?.(findings, model));
  return summary ?? firstAndOthers(findings);
}

/** Keeps only the times, counts and subjects of the worst episode. Those of all episodes together would read as one long fault. */
function worstEpisode({ capture }: Model, episodes: NonEmpty<Finding>): PartialFinding {
  const [worst] = episodes;
  const quietMillis = elapsed(latest(episodes.map(({ last }) => last)), capture.end);
  return {
    ...worst,
    title: message`${worst.title} (the worst of ${say.pluralize(episodes.length, 'episode')})`,
    outcome: message`the latest episode was last seen ${say.duration(quietMillis)} before the end of the capture. "summary --full" lists each episode`,
  };
}

/** The text of the first finding, followed by the titles of the next few and a count of the rest. */
function firstAndOthers([first, ...others]: NonEmpty<Finding>): PartialFinding {
  const subjects = additionalSubjects(first, others);
  const titleSuffix = subjects ? message`similar findings for ${subjects}` : message`and ${countSimilar(others)}`;

  // Counting a single finding would take as much room as quoting it.
  const excessCount = others.length - MAX_QUOTED_TITLES;
  const quoted = excessCount > 1 ? others.slice(0, MAX_QUOTED_TITLES) : others;
  const quotedTitles = quoted.map(({ title }, index) => (index === 0 ? message`similarly, ${title}` : title));

  return {
    title: message`${first.title} (${titleSuffix})`,
    more: [...(first.more ?? []), ...quotedTitles, unquotedSentence(first, others.slice(quoted.length))],
  };
}

function unquotedSentence(first: Finding, unquoted: readonly Finding[]): Message | null {
  if (unquoted.length === 0) return null;

  const subjects = additionalSubjects(first, unquoted, MAX_NAMED_SUBJECTS);
  return message`"summary --full" lists ${countSimilar(unquoted)}${subjects ? message`, about ${subjects}` : ''}`;
}

function countSimilar(findings: readonly Finding[]): Message {
  return say.pluralize(findings.length, 'more similar finding');
}

/** `brokers 1 and 2`: what the other findings are about and the first is not. Only one kind of subject is named. */
function additionalSubjects(first: Finding, others: readonly Finding[], maxListed?: number): Message | null {
  const onlyInOthers = <Item>(pick: (about: About) => readonly Item[] | undefined) => {
    const itemsOfFirst = new Set(pick(first.about));
    return unionOf(others, pick).filter((item) => !itemsOfFirst.has(item));
  };

  const groupNames = onlyInOthers((about) => about.groups).map(({ id }) => typed('group', id));
  if (groupNames.length > 0) return message`${say.plural(groupNames.length, 'group')} ${say.list(groupNames, maxListed)}`;

  const topics = onlyInOthers((about) => about.topics);
  if (topics.length > 0) return say.topics(topics);

  const brokers = onlyInOthers((about) => about.brokers);
  if (brokers.length > 0) return say.brokers(brokers, maxListed);

  const clients = onlyInOthers((about) => about.clients);
  if (clients.length > 0) return say.clients(clients, maxListed);

  const hosts = onlyInOthers((about) => about.hosts);
  return hosts.length > 0 ? say.hosts(hosts, maxListed) : null;
}
