import type { StepRow } from '../../contract/step-row.ts';
import { elapsed } from '../../request/instants.ts';
import { isPause } from '../../request/pause-detector.ts';
import type { Model } from '../model/model.ts';
import { heartbeatApis } from './api-classes.ts';
import { mergeRules, type TraceStep } from './step.ts';
import { isLongPending, isOfApi, isStorm } from './step-kinds.ts';
import type { Tracer } from './tracer.ts';

/** Fewer writes or commits than this don't show how long a gap between them may be. */
const MIN_REGULAR_REQUESTS = 10;

/** Decides which steps show nothing but a client that prepares its work, or goes on with it. */
export class SteadySteps {
  readonly #model: Model;
  /** Each client's last step of each API. */
  readonly #lastSteps: ReadonlySet<TraceStep>;

  constructor({ clients }: Tracer, model: Model) {
    this.#model = model;
    this.#lastSteps = new Set(
      clients.flatMap(({ merger }) => [...new Map(merger.steps.map((step) => [step.entry.apiKey, step])).values()]),
    );
  }

  /** `kind` is the step's final kind. */
  includes(step: TraceStep, kind: StepRow['kind']): boolean {
    const { connectionEvent, errorCode, mergeRule } = step.entry;
    if (connectionEvent !== null) return connectionEvent.isOpening ?? false;
    if (kind === 'setup') return true;
    if (kind !== 'routine' || errorCode !== 0 || step.wasAbandoned || isLongPending(this.#model, step)) return false;

    // Many writes or fetches are work, but many lookups are a loop.
    if (mergeRule !== mergeRules.run) return !isStorm(step);

    const followsInterruption = isContinual(step) && step.pauseMillis !== null;
    return !followsInterruption && !this.#hasStopped(step);
  }

  /** Whether the client's requests of this API ended so long before the capture did that it would count as a pause. */
  #hasStopped(step: TraceStep): boolean {
    const showsUsualGap = step.count >= (isContinual(step) ? 2 : MIN_REGULAR_REQUESTS);
    if (!showsUsualGap || !this.#lastSteps.has(step)) return false;

    return isPause(elapsed(step.last, this.#model.capture.end), step.longestGapMillis);
  }
}

/** Consumers fetch and send heartbeats all the time. Writes and commits pause whenever there are no records. */
function isContinual(step: TraceStep): boolean {
  return step.entry.transfer?.kind === 'fetch' || isOfApi(step, heartbeatApis);
}
