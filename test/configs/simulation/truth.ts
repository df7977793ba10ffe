import {
  EMPTY_CLUSTER,
  effectiveValue,
  entryOf,
  errorCodeOf,
  exists,
  isApplied,
  type Read,
  type SourcedValue,
  type State,
  stateAfter,
  valueAt,
  type Write,
  writtenConfigs,
} from './cluster.ts';
import { type BrokerId, type Config, type Level, levelsOf, ownLevel } from './keys.ts';
import { requestText, type Series, type Step } from './series.ts';

/** The longest delay of a broker. If it shows an old value any later, the change is reported as not applied (`change-without-effect`). */
export const DELAY_SECONDS = 10;

/** docs/configs.md: for this long after a change, an old value counts as stale. */
export const LAG_SECONDS = 60;

/** The integers from `first` to `last`, both included. */
export const range = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, index) => first + index);

export const valueText = ({ value, source }: { value?: string | null; source: number | null }): string => `${value} (source ${source})`;

/** What really happens in a series. State `i` is the one before step `i`, and state `end` the one after the last step. */
export class Truth {
  readonly steps: readonly Step[];
  readonly end: number;
  readonly #past: readonly Write[];
  readonly #states: State[];

  constructor({ past, steps }: Series) {
    this.steps = steps;
    this.end = steps.length;
    this.#past = past;
    this.#states = [past.reduce(stateAfter, EMPTY_CLUSTER)];
    for (const [index, { request }] of steps.entries()) this.#states.push(stateAfter(this.state(index), request));
  }

  step(index: number): Step {
    return this.steps[index] as Step;
  }

  state(index: number): State {
    return this.#states[index] as State;
  }

  value(index: number, config: Config, broker: BrokerId): SourcedValue {
    return effectiveValue(this.state(index), config, broker);
  }

  /** The state from which a step is answered. It is an earlier one for a read at a delayed broker, and for the values of a half-applied one. */
  answeredFrom(index: number): number {
    const { at, isDelayed, isHalfApplied, broker, request } = this.step(index);
    if (isHalfApplied) return Math.max(0, index - 1);
    if (!isDelayed || broker !== 2 || request.api !== 'DescribeConfigs') return index;
    return this.steps.slice(0, index).findLastIndex((step) => !step.isDelayed || at - step.at >= DELAY_SECONDS) + 1;
  }

  /** The step's request if it is a write that the cluster applied. */
  appliedWrite(index: number): Write | null {
    const { request } = this.step(index);
    return request.api !== 'DescribeConfigs' && isApplied(this.state(index), request) ? request : null;
  }

  /** The step's request if it is a read that describes this config, if only by not listing it. */
  readOf(index: number, { resource, key }: Config): Read | null {
    const { request } = this.step(index);
    if (request.api !== 'DescribeConfigs' || !request.resources.includes(resource)) return null;
    return exists(this.state(this.answeredFrom(index)), resource) && (request.keys?.includes(key) ?? true) ? request : null;
  }

  /**
   * Whether the capture has a response that describes this config. Without its request, the response says nothing about a key that it
   * doesn't list.
   */
  isReadInCapture(index: number, config: Config): boolean {
    const { missing, broker } = this.step(index);
    if (this.readOf(index, config) === null) return false;
    return missing === 'nothing' || (missing === 'request' && entryOf(this.state(this.answeredFrom(index)), config, broker) !== null);
  }

  writesLevel(index: number, level: Level): boolean {
    const write = this.appliedWrite(index);
    return write !== null && writtenConfigs(write).some((config) => ownLevel(config).id === level.id);
  }

  changesLevel(index: number, level: Level): boolean {
    return valueAt(this.state(index), level) !== valueAt(this.state(index + 1), level);
  }

  /** Whether a step that the capture lacks, wholly or in part, changes a level of this config. */
  changesUnseen(index: number, config: Config, broker: BrokerId): boolean {
    return this.step(index).missing !== 'nothing' && levelsOf(config, broker).some((level) => this.changesLevel(index, level));
  }

  /** One line for each request. */
  story(): string[] {
    const lines = this.steps.map(({ at, clientId, broker, request, version, missing, isHalfApplied }, index) => {
      const errorCode = request.api === 'DescribeConfigs' ? 0 : errorCodeOf(this.state(index), request);
      const notes = [
        errorCode !== 0 && `error ${errorCode}`,
        missing !== 'nothing' && `${missing} not captured`,
        this.answeredFrom(index) < index && `answered as before step ${this.answeredFrom(index)}`,
        isHalfApplied && 'but with the new sources',
      ];
      return [
        `step ${index} at ${at} s, ${clientId} to broker ${broker}, v${version}: ${requestText(request)}`,
        ...notes.filter(Boolean),
      ].join(', ');
    });
    return [...this.#past.map((write) => `before the capture: ${requestText(write)}`), ...lines];
  }
}
