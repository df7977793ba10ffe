import type { Chart, ReportFinding, SubjectKey, Values } from '../../../wording/report.ts';
import type { Model } from '../../model/model.ts';
import type { Counter } from '../../model/statistics/counter.ts';
import type { Scope } from '../../scope/scope.ts';
import { TrafficQuery } from '../traffic/traffic.ts';
import type { Axis } from './axis.ts';
import { Labels, type ShowMessage, type SubjectLabel } from './labels.ts';
import { unseenReasons } from './unseen.ts';

export interface ReportOptions {
  readonly captures: readonly string[];
  readonly scope: Scope;
  readonly show: ShowMessage;
  /** Formats an ISO time. */
  readonly clock: (time: string | null) => string;
}

export const OTHERS_LABEL: SubjectLabel = { name: '(others)', subject: 'others' };

/** A series, lane or table row for which the report may have no room. Those with more weight are preferred. */
export interface Candidate extends SubjectLabel {
  readonly weight: number;
}

/** The number of chart colours that the report has. */
const CHART_LINES = 5;

/** State shared by all parts of a report: the time axis, the formatting of names, and the ranking of items when not all of them fit. */
export class ReportContext extends Labels {
  readonly scope: Scope;
  readonly traffic: TrafficQuery['chosen'];
  readonly axis: Axis;
  /** For each interval of the axis, why the capture may lack its traffic; null if it was captured. */
  readonly unseenReasons: readonly (string | null)[];
  /** How many items {@link takeAndCountOmitted} has left out, by their noun. */
  readonly omitted: Record<string, number> = {};
  /**
   * A subject is a broker, topic, group or the like, with a key such as `topic orders`. It is featured if a problem or a symptom names it.
   * The earlier that finding is in the report, the lower is the subject's rank.
   */
  readonly #featuredRanks = new Map<SubjectKey, number>();

  constructor(model: Model, axis: Axis, { scope, show }: ReportOptions) {
    super(model, show);
    this.traffic = new TrafficQuery(scope).chosen;
    this.scope = scope;
    this.axis = axis;
    this.unseenReasons = unseenReasons(this, axis);
  }

  #mayLackTraffic(intervalIndex: number): boolean {
    return this.unseenReasons[intervalIndex] !== null;
  }

  /** The sum of the counters in each interval. Where the capture may lack traffic, a sum of zero is unknown. */
  counts(counters: readonly Counter[], measure: 'records' | 'bytes' = 'records'): Values {
    return this.axis.sums(counters, measure).map((sum, index) => (sum === 0 && this.#mayLackTraffic(index) ? null : sum));
  }

  /**
   * Takes a gauge, such as a lag, for each interval. Where the capture may lack traffic, an unchanged value may be stale and becomes null.
   */
  withoutStaleValues(values: Values): Values {
    return values.map((value, index) => (value === values[index - 1] && this.#mayLackTraffic(index) ? null : value));
  }

  /** Records the featured subjects. Call this before {@link isFeatured}, {@link ranked} and {@link chart}, which depend on them. */
  featureSubjectsOf(findings: readonly ReportFinding[]): void {
    for (const { severity, causedBy, subjects } of findings) {
      const isProblemOrSymptom = severity === 'problem' || causedBy !== null;
      if (!isProblemOrSymptom) continue;

      // The new subjects of one finding share a rank, which is after that of all earlier subjects.
      const rank = this.#featuredRanks.size;
      for (const subject of subjects) {
        if (!this.#featuredRanks.has(subject)) this.#featuredRanks.set(subject, rank);
      }
    }
  }

  isFeatured(subject: SubjectKey): boolean {
    return this.#featuredRanks.has(subject);
  }

  /** Sorts the subjects of problems first, so that a small topic with a problem isn't lost among large topics; then by weight. */
  ranked<Item extends Omit<Candidate, 'name'>>(items: readonly Item[]): Item[] {
    const rankOf = ({ subject }: Item) => this.#featuredRanks.get(subject) ?? this.#featuredRanks.size;
    return items.toSorted((one, other) => rankOf(one) - rankOf(other) || other.weight - one.weight);
  }

  /** The first `count` items. The number of the others is added to `omitted` under `noun`, which is singular. */
  takeAndCountOmitted<Item>(items: readonly Item[], count: number, noun: string): Item[] {
    if (items.length > count) this.omitted[noun] = (this.omitted[noun] ?? 0) + items.length - count;
    return items.slice(0, count);
  }

  /** A chart of the highest-ranked candidates; empty if it would have no values. */
  chart(kind: Chart['kind'], candidates: readonly (Candidate & { values(): Values })[]): Chart[] {
    // A client's DescribeConfigs requests don't matter more because a problem names the client, so rank them by weight alone.
    const rankedCandidates =
      kind === 'describes' ? candidates.toSorted((one, other) => other.weight - one.weight) : this.ranked(candidates);
    const series = rankedCandidates.slice(0, CHART_LINES).map(({ name, subject, values }) => ({ name, subject, values: values() }));

    if (series.every(({ values }) => values.length === 0)) return [];
    return [{ kind, series, omitted: candidates.length - series.length }];
  }
}
