import { getOrCreate } from '../../base/collections.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { Recent } from '../../protocol/decode/records/recent.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import { heartbeatApis, stateApis } from './api-classes.ts';
import type { TracedClient } from './client-registry.ts';
import type { ConnectionHistory } from './connection-history.ts';
import { PauseDetector } from './pause-detector.ts';
import { breaksRun } from './run-breaks.ts';
import type { TraceEntry } from './step.ts';
import type { BreakReason } from './step-merger.ts';

const newPauseDetector = () => new PauseDetector();

/**
 * Detects that an exchange needs a new step (line of `trace`) although it resembles the previous ones: its response changed, the client
 * paused, or its offsets jumped. A transfer is the records or offsets of a Produce, Fetch or commit.
 */
export class BreakDetector {
  /** The text of the latest response to each request that asks for the cluster's state. */
  readonly #latestStates = Recent.ofBytes<string>();

  /** Records an entry's response and time, and returns why it should begin a new step, if it should. */
  recordAndDetect(entry: TraceEntry, client: TracedClient, history: ConnectionHistory, connection: KafkaConnection): BreakReason {
    const { apiKey, transfer, description } = entry;
    if (apiKey === null) return null;

    const reportsState = description !== null && !description.isBad && stateApis.has(apiKey);
    if (reportsState && this.#updateState(client, entry, description)) return 'changed';

    const isPeriodic = transfer !== null || heartbeatApis.has(apiKey);
    if (!isPeriodic) return null;

    const pauseMillis = getOrCreate(client.pauseDetectors, apiKey, newPauseDetector).recordExchange(entry.first, entry.last);
    // Requests that are missing from the capture would look like a pause or a jump.
    if (history.followsGap) return null;
    if (pauseMillis !== null) return { pauseMillis };
    return breaksRun(entry, client.merger, connection) ? 'jump' : null;
  }

  /** Stores a response, and returns whether the same request had got a different one before. */
  #updateState(client: TracedClient, { server, apiKey }: TraceEntry, { request, response }: ExchangePhrases): boolean {
    const key = `${client.key} ${server} ${apiKey} ${request.text}`;
    const previousState = this.#latestStates.get(key);
    const state = phraseText(response);
    if (state === previousState) return false;

    this.#latestStates.set(key, state, state.length);
    return previousState !== undefined;
  }
}
