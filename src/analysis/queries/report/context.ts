import type { Chart, ReportFinding, SubjectKey, Values } from '../../../wording/report.ts';
import type { Model } from '../../model/model.ts';
import type { Counter } from '../../model/series.ts';
import type { Scope } from '../../scope/scope.ts';
import { TrafficQuery } from '../traffic.ts';
import type { Axis } from './axis.ts';
import { type Label, Labels, type ShowMessage } from './labels.ts';
import { unseenReasons } from './unseen.ts';

export interface ReportOptions {
  readonly captures: readonly string[];
  readonly scope: Scope;
  readonly show: ShowMessage;
  /** Formats an ISO time. */
  readonly clock: (time: string | null) => string;
}

export const OTHERS_LABEL: Label = { name: '(others)', subject: 'others' };

/** A series, lane or table row for which the report may have no room. Those with more weight are preferred. */
export interface Candidate extends Label {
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
  readonly unseen: readonly (string | null)[];
  readonly omitted: Record<string, number> = {};
  /** The subjects of problems, each with a rank that follows the order of the first problem that names it. */
  readonly #featured = new Map<SubjectKey, number>();

  constructor(model: Model, axis: Axis, { scope, show }: ReportOptions) {
    super(model, show);
    this.traffic = new TrafficQuery(scope).chosen;
    this.scope = scope;
    this.axis = axis;
    this.unseen = unseenReasons(this, axis);
  }

  /** The sum of the counters in each interval. Where the capture may lack traffic, a sum of zero is unknown. */
  counts(counters: readonly Counter[], what: 'records' | 'bytes' = 'records'): Values {
    return this.axis.sums(counters, what).map((sum, index) => (sum === 0 && this.unseen[index] !== null ? null : sum));
  }

  /** The values of a gauge. Where the capture may lack traffic, an unchanged value is unknown. */
  levels(values: Values): Values {
    return values.map((value, index) => (value === values[index - 1] && this.unseen[index] !== null ? null : value));
  }

  /** Prefers the subjects of problems and symptoms from now on. */
  feature(findings: readonly ReportFinding[]): void {
    for (const { severity, causedBy, subjects } of findings) {
      if (severity !== 'problem' && causedBy === null) continue;
      const place = this.#featured.size;
      for (const subject of subjects) if (!this.#featured.has(subject)) this.#featured.set(subject, place);
    }
  }

  isFeatured(subject: SubjectKey): boolean {
    return this.#featured.has(subject);
  }

  /** Sorts the subjects of problems first, so that a small topic with a problem isn't lost among large topics; then by weight. */
  ranked<Item extends Omit<Candidate, 'name'>>(items: readonly Item[]): Item[] {
    const place = ({ subject }: Item) => this.#featured.get(subject) ?? this.#featured.size;
    return items.toSorted((one, other) => place(one) - place(other) || other.weight - one.weight);
  }

  /** The first `count` items. The number of the others is added to `omitted` under `noun`, which is singular. */
  take<Item>(items: readonly Item[], count: number, noun: string): Item[] {
    if (items.length > count) this.omitted[noun] = (this.omitted[noun] ?? 0) + items.length - count;
    return items.slice(0, count);
  }

  /** A chart of the highest-ranked candidates; empty if it would have no values. */
  chart(kind: Chart['kind'], candidates: readonly (Candidate & { values(): Values })[]): Chart[] {
    // A client's DescribeConfigs requests don't matter more because a problem names the client, so rank them by weight alone.
    const ranked = kind === 'describes' ? candidates.toSorted((one, other) => other.weight - one.weight) : this.ranked(candidates);
    const drawn = ranked.slice(0, CHART_LINES);
    const series = drawn.map(({ name, subject, values }) => ({ name, subject, values: values() }));
    return series.some(({ values }) => values.length > 0) ? [{ kind, series, omitted: candidates.length - series.length }] : [];
  }
}
