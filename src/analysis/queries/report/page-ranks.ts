// The order in which subjects (brokers, topics, groups, clients and hosts) get a page in the report. A key is a text like `topic orders`.

import type { NonEmpty } from '../../../base/collections.ts';
import { MAX_REPORT_SUBJECTS } from '../../../limits.ts';
import type { ReportAnalysis, SubjectKey } from '../../../wording/report.ts';
import type { Scope } from '../../scope/scope.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Labels, SubjectLabel } from './labels.ts';
import { candidatesByKind, type PageCandidate } from './page-candidates.ts';

/** Puts a minor page, which only repeats other pages, behind every other page that can be listed. */
const MINOR_PAGE_PENALTY = MAX_REPORT_SUBJECTS;

interface RankedCandidate {
  readonly candidate: PageCandidate;
  /** Its own key, and then its aliases. */
  readonly keys: NonEmpty<SubjectKey>;
  /** The lowest comes first. */
  readonly rank: number;
}

/**
 * The featured subjects come first: those that findings name, and then the unusual clients. The kinds of subjects then take turns: the
 * busiest broker, topic, group and so on, then the second busiest of each. Minor pages come last. Only the subjects with one of
 * `selectedKeys` are kept, unless that is null.
 */
export function rankCandidates(
  facts: ScopeFacts,
  labels: Labels,
  analysis: ReportAnalysis,
  selectedKeys: ReadonlySet<SubjectKey> | null,
): RankedCandidate[] {
  const featuredKeys = featuredKeysOf(analysis);
  const featuredRanks = new Map(Array.from(featuredKeys, (key, rank) => [key, rank]));

  const rankedCandidates: RankedCandidate[] = [];
  for (const candidates of candidatesByKind(facts, labels, featuredKeys)) {
    candidates.sort((one, other) => other.weight - one.weight);

    for (const [rankInKind, candidate] of candidates.entries()) {
      const keys = [...new Set([candidate.label.subject, ...candidate.aliases])] as NonEmpty<SubjectKey>;
      if (selectedKeys !== null && !keys.some((key) => selectedKeys.has(key))) continue;

      // The busiest subjects of all kinds share one rank, the second busiest share the next, and so on.
      const ordinaryRank = featuredKeys.size + rankInKind + (candidate.isMinor ? MINOR_PAGE_PENALTY : 0);
      const ranksAsFeatured = keys.flatMap((key) => featuredRanks.get(key) ?? []);
      const rank = Math.min(ordinaryRank, ...ranksAsFeatured);
      rankedCandidates.push({ candidate, keys, rank });
    }
  }
  return rankedCandidates.sort((one, other) => one.rank - other.rank);
}

function featuredKeysOf({ findings, clients }: ReportAnalysis): Set<SubjectKey> {
  const unusualClients = clients.filter(({ traits }) => traits.length > 0);
  return new Set([...findings.flatMap(({ subjects }) => subjects), ...keysOf(unusualClients)]);
}

/** The subjects that get a page in a filtered report: those that it names elsewhere, and the brokers of the matching exchanges. */
export function keysInFilteredReport(analysis: ReportAnalysis, { matches }: Scope, labels: Labels): Set<SubjectKey> {
  const { topics, clients, configs, brokers, groups, charts } = analysis;
  const topicsAndUsers = topics.flatMap((topic) => [topic, ...topic.producers, ...topic.consumers]);
  const lanesAndSeries = [...configs, ...brokers, ...groups, ...charts.flatMap(({ series }) => series)];
  // The lanes don't have all of these, since brokers with equal states share one.
  const matchingBrokers = Array.from(matches.servers.keys(), (server) => labels.brokerLabelAt(server));

  return new Set([...featuredKeysOf(analysis), ...keysOf([...topicsAndUsers, ...clients, ...lanesAndSeries, ...matchingBrokers])]);
}

function keysOf(labels: readonly SubjectLabel[]): SubjectKey[] {
  return labels.map(({ subject }) => subject);
}
