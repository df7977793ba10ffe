// What every command must keep on a simulated deployment: it states no change that didn't happen, denies none that the responses show,
// and hides no value.

import type { DifferenceRow, HistoryRow } from '../../../src/contract/rows.ts';
import { EMPTY_CLUSTER } from './cluster.ts';
import { type AppliedWrite, type Broker, type Cluster, CONFIG, type Deployment, type Response, valueIn } from './deployment.ts';
import { BROKERS, Source } from './keys.ts';
import { closingListOf, printed } from './output.ts';
import { FIRST_SECOND } from './wire.ts';

export interface Verdict {
  readonly brokenLaws: string[];
  /** The rows of the history that state a true change of the config, as `old → new`. */
  readonly trueChanges: string[];
}

type Run = typeof printed;

/** Runs the commands on the deployment's capture in `file`. */
export async function verdictOn(deployment: Deployment, file: string, run: Run = printed): Promise<Verdict> {
  const table = (...args: string[]) => run([...args, '-f', 'table', file]);
  const rows = async (...args: string[]) =>
    (await run([...args, '-f', 'ndjson', file])).split('\n').flatMap((line) => (line ? JSON.parse(line) : []));
  const laws = new Laws(deployment);

  const timeline = await rows('timeline');
  const history = timeline.filter((row) => row.type === 'history' && row.key === CONFIG.key && row.effect !== 'none');
  const described = await rows('describe', 'topic', 'orders');
  const brokenLaws = [
    ...laws.ofHistory(history),
    ...laws.ofVaryingValues('timeline', await table('timeline')),
    ...laws.ofVaryingValues('timeline rows', JSON.stringify(timeline)),
    ...laws.ofLastValues('describe', await table('describe', 'topic', 'orders')),
    ...laws.ofLastValues('describe rows', JSON.stringify(described)),
    ...laws.ofLastValues('summary', await table('summary', '--full')),
    ...laws.ofFindings(described.flatMap(({ code }) => code ?? [])),
    ...laws.ofTerminalView(await run(['--no-color', file], { columns: 400, rows: 50 })),
  ];

  const middle = deployment.responses[Math.floor((deployment.responses.length - 1) / 2)]?.at;
  if (middle !== undefined) {
    const sides = ['diff', '--topic', 'orders', '--left', momentOf(middle), '--right', momentOf(deployment.lastSecond)];
    const differences = (await rows(...sides)).filter(({ type }) => type === 'difference');
    brokenLaws.push(...laws.ofDiff(middle, differences, await table(...sides)));
  }

  const trueChanges = history.filter((row) => laws.isTrue(row)).map(({ from, to }) => `${from.value} → ${to.value}`);
  return { brokenLaws, trueChanges };
}

function momentOf(second: number): string {
  return `@${new Date((FIRST_SECOND + second + 1) * 1000).toISOString()}`;
}

function secondOf(time: string | null): number {
  return Date.parse(time ?? '') / 1000 - FIRST_SECOND;
}

/** All pairs in order of time. */
function pairsOf<Item>(items: readonly Item[]): (readonly [Item, Item])[] {
  return items.flatMap((later, index) => items.slice(0, index).map((earlier) => [earlier, later] as const));
}

class Laws {
  readonly #deployment: Deployment;
  readonly #responses: readonly Response[];
  /** The clusters whose id is in the capture. */
  readonly #named: readonly Cluster[];

  constructor(deployment: Deployment) {
    const { clusters, responses, writes } = deployment;
    const contacted = [...responses, ...writes.filter(({ isSent }) => isSent)].map(({ broker }) => broker.cluster);
    this.#deployment = deployment;
    this.#responses = responses;
    this.#named = clusters.filter((each) => each.metadata === 'other connection' || (each.metadata !== 'none' && contacted.includes(each)));
  }

  /** Whether the packets prove a broker's cluster. */
  #hasEvidentCluster({ cluster }: Broker): boolean {
    const { clusters, hasHandshakes } = this.#deployment;
    if (cluster.metadata !== 'other connection') return cluster.metadata === 'same connection';

    const hasOwnClient = clusters.every((other) => other === cluster || other.clientId !== cluster.clientId);
    return cluster.advertises === 'addresses' || (hasHandshakes && hasOwnClient);
  }

  /** Nothing shows that there are two clusters, so a write to one may be taken for a write to the other. */
  get #hasUnnamedCluster(): boolean {
    return this.#deployment.clusters.length > 1 && this.#named.length < 2;
  }

  /** The limit in docs/configs.md: the brokers of a cluster without Metadata look like those that the other advertises by host name. */
  get #looksLikeOneCluster(): boolean {
    const { clusters, hasHandshakes } = this.#deployment;
    const [named] = this.#named;
    if (!this.#hasUnnamedCluster || named?.advertises !== 'host names') return false;

    const sharesClient =
      hasHandshakes && named.metadata === 'other connection' && clusters.every(({ clientId }) => clientId === named.clientId);
    return sharesClient || this.#responses.some(({ broker, hasNodeId }) => hasNodeId && broker.cluster !== named);
  }

  #clustersOfRow({ clusterId }: Partial<HistoryRow>): readonly Cluster[] {
    // If only one cluster is named, all rows have its id.
    return this.#deployment.clusters.filter(({ id }) => clusterId === undefined || clusterId === id || this.#hasUnnamedCluster);
  }

  /** Whether some broker of a cluster had the one value, and some later the other. Null is any value. */
  #happened(from: string | null, to: string | null, clusters = this.#deployment.clusters): boolean {
    return clusters.some((cluster) => {
      const values = cluster.states.map(({ state }) => BROKERS.map((node) => valueIn(state, { cluster, node }).value));
      return pairsOf(values).some(([earlier, later]) => (from === null || earlier.includes(from)) && (to === null || later.includes(to)));
    });
  }

  isTrue(row: HistoryRow): boolean {
    return this.#happened(row.from.value, row.to.value, this.#clustersOfRow(row));
  }

  /** Whether a cluster had both values on some level, if not in this order. */
  #hadValues(values: readonly (string | null)[], clusters = this.#deployment.clusters): boolean {
    return clusters.some((cluster) => {
      const staticValues = BROKERS.map((node) => valueIn(EMPTY_CLUSTER, { cluster, node }).value);
      const allValues = [null, ...staticValues, ...cluster.states.flatMap(({ state }) => [...state.values.values()])];
      return values.every((value) => allValues.includes(value));
    });
  }

  /** Until a later response contradicts it, the response of a stale broker looks like a change back to an earlier value. */
  #mayBeFromStaleBroker(from: string | null, to: string | null): boolean {
    return this.#responses.some(({ isStale, value, broker }) => isStale && value === to && this.#hadValues([from, to], [broker.cluster]));
  }

  /** Whether only a difference between two brokers suggests a change, and one of them goes on reporting the old value. */
  #isContradicted({ from, to, notAfter }: HistoryRow): boolean {
    const hasReported = (broker: Broker, value: string | null) =>
      this.#responses.some((each) => each.broker === broker && each.value === value);
    const first = this.#responses.find(({ at }) => at >= secondOf(notAfter));
    if (first === undefined || hasReported(first.broker, from.value)) return false;
    if (this.#named.length > 1 && !this.#hasEvidentCluster(first.broker)) return false;

    const later = this.#responses.filter(({ at, broker }) => at > first.at && broker.cluster === first.broker.cluster);
    return later.some(({ value, broker, isStale }) => value === from.value && (isStale || first.isStale) && !hasReported(broker, to.value));
  }

  /** Whether the capture has the request that gave the topic a new value, and a row says otherwise. */
  #isUnattributedWrite({ to, possiblyBy, notBefore }: HistoryRow): boolean {
    const isCause = ({ override, at, isCaptured }: AppliedWrite) =>
      isCaptured && override !== null && override === to.value && at > secondOf(notBefore);
    const isShownByStaleBroker = this.#responses.some(({ isStale }) => isStale);
    return possiblyBy === undefined && !isShownByStaleBroker && !this.#hasUnnamedCluster && this.#deployment.writes.some(isCause);
  }

  *ofHistory(history: readonly HistoryRow[]): Generator<string> {
    for (const row of history) {
      const { from, to, by, inherited } = row;
      const text = `${from.value} → ${to.value}`;
      if (by.length + inherited.length > 0) {
        // A write outside the capture may have replaced the last known value, but that is still one of the right cluster.
        const isOfOneCluster = this.#hadValues([from.value, to.value], this.#clustersOfRow(row));
        if (!isOfOneCluster && !this.#hasUnnamedCluster) yield `timeline mixes two clusters in ${text}`;
      } else if (!this.#looksLikeOneCluster) {
        if (!this.isTrue(row) && !this.#mayBeFromStaleBroker(from.value, to.value)) yield `timeline invents ${text}`;
        if (this.#isUnattributedWrite(row)) yield `timeline denies that the write of ${text} was captured`;
        if (this.#isContradicted(row)) yield `later responses contradict ${text}`;
      }
    }

    for (const [earlier, later] of this.#looksLikeOneCluster ? [] : this.#provenChanges()) {
      // Brokers with different files inherit different values after an override is deleted, and one row stands for both.
      const isListed = history.some(({ from, to }) => to.value === later.value || from.value === earlier.value || to.value === null);
      if (!isListed) yield `timeline misses ${earlier.value} → ${later.value}`;
    }
  }

  /** Successive responses that prove a change: those of one broker, and those of one healthy cluster that differ in a shared level. */
  #provenChanges(): (readonly [Response, Response])[] {
    return this.#responses.flatMap((later, index) => {
      const before = this.#responses.slice(0, index);
      const { cluster } = later.broker;
      const own = before.findLast(({ broker }) => broker === later.broker);
      if (own !== undefined) return own.value === later.value ? [] : [[own, later] as const];

      const other = before.findLast(({ broker }) => broker.cluster === cluster);
      if (other === undefined || other.value === later.value || cluster.staleSteps !== null) return [];

      const isSharedLevel = Math.min(other.source, later.source) < Source.file;
      const isUndone = this.#responses.some((each) => each.at > later.at && each.broker.cluster === cluster && each.source >= Source.file);
      return isSharedLevel && !(isUndone && other.source >= Source.file) && this.#hasEvidentCluster(later.broker)
        ? [[other, later] as const]
        : [];
    });
  }

  /** A value must be shown if another one of its cluster differs, and no change may be denied unless the clusters can be told apart. */
  *ofVaryingValues(output: string, text: string): Generator<string> {
    const differingPairs = pairsOf(this.#responses).filter(([one, other]) => one.value !== other.value);
    const inOneCluster = differingPairs.filter(([one, other]) => one.broker.cluster === other.broker.cluster);
    yield* lacking(output, text, inOneCluster.flat());

    const mayHaveChanged = differingPairs.some((pair) => pair.some(({ broker }) => broker.cluster.metadata === 'none'));
    if ((mayHaveChanged || inOneCluster.length > 0) && /No change found/.test(text)) yield `${output} denies a change`;
  }

  /** Each broker's last value must be shown, unless its cluster may have changed since. `summary` doesn't list Kafka's defaults. */
  *ofLastValues(output: string, text: string): Generator<string> {
    const isLast = (response: Response) => this.#responses.findLast(({ broker }) => broker === response.broker) === response;
    const laterEvents = ({ at }: Response) =>
      [...this.#deployment.writes, ...this.#responses.filter(({ isStale }) => isStale)].filter((each) => each.at > at);
    const mayBeReplaced = (response: Response) =>
      laterEvents(response).some(({ broker }) => broker.cluster === response.broker.cluster || this.#hasUnnamedCluster);

    const listed = this.#responses.filter(({ source }) => output !== 'summary' || source !== Source.default);
    const current = listed.filter((each) => isLast(each) && !each.isStale && !mayBeReplaced(each));
    if (!this.#looksLikeOneCluster) yield* lacking(output, text, current);
  }

  *ofFindings(codes: readonly string[]): Generator<string> {
    const isHealthy = this.#deployment.clusters.every(({ staleSteps, hasDifferentFiles }) => staleSteps === null && !hasDifferentFiles);
    if (isHealthy && !this.#looksLikeOneCluster && codes.includes('brokers-disagree')) yield 'brokers-disagree in healthy clusters';
  }

  *ofTerminalView(screen: string): Generator<string> {
    // Until both clusters have sent Metadata, the view can't know that there are two.
    const { clusters } = this.#deployment;
    if (clusters.length > 1 && clusters.some(({ metadata }) => metadata !== 'other connection')) return;

    const entries = closingListOf(screen).entries.filter(({ key, hasMoreChanges }) => key === CONFIG.key && !hasMoreChanges);
    for (const { values, text } of entries) {
      const steps = values.slice(1).map((to, index) => [values[index] ?? null, to] as const);
      if (steps.some((step) => !this.#happened(...step) && !this.#mayBeFromStaleBroker(...step))) yield `the terminal view invents ${text}`;
    }

    for (const exchange of screen.split('\n\n').filter((part) => /^#\d+ +\d{4}-/.test(part))) {
      const subnets = new Set(exchange.match(/10\.0\.[01]\./g));
      if (subnets.size > 1) yield 'the terminal view compares two clusters';
    }
  }

  *ofDiff(leftSecond: number, rows: readonly DifferenceRow[], text: string): Generator<string> {
    for (const { left, right } of this.#hasUnnamedCluster ? [] : rows) {
      const values = [left?.value ?? null, right?.value ?? null];
      if (!this.#hadValues(values)) yield `diff compares two clusters: ${values}`;
    }

    for (const cluster of /No differences/.test(text) && !this.#looksLikeOneCluster ? this.#deployment.clusters : []) {
      const responses = this.#responses.filter(({ broker }) => broker.cluster === cluster);
      const left = responses.findLast(({ at }) => at <= leftSecond);
      const right = responses.at(-1);
      if (left !== undefined && left.value !== right?.value) yield `diff denies ${left.value} → ${right?.value}`;
    }
  }
}

function* lacking(output: string, text: string, responses: readonly Response[]): Generator<string> {
  for (const value of new Set(responses.map((each) => each.value))) if (!text.includes(value)) yield `${output} hides ${value}`;
}
