import { Recent } from '../../protocol/decode/records/recent.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import type { TraceEntry } from './step.ts';
import type { BreakReason } from './step-merger.ts';

/** The estimated memory of a server's place in a {@link Lookup}. */
const SERVER_BYTES = 50;

/** One request of one client, and the responses that its servers give at present. */
interface Lookup {
  /** The texts of the responses. An index is called a variant. There are several only while servers differ. */
  readonly responses: string[];
  readonly variantByServer: Map<string, number>;
  lastVariant: number;
}

export interface LookupVerdict {
  /** Only exchanges with the same variant may share a step. */
  readonly variant: number;
  readonly breakReason: BreakReason;
}

/**
 * Follows the responses to a client's requests for the cluster's state, so that each different response gets a step. Servers that disagree
 * for a long time get a step for each of their responses, and not one for each request.
 */
export class LookupStates {
  readonly #lookups = Recent.ofBytes<Lookup>();

  record(clientKey: string, { server, apiKey }: TraceEntry, { request, response }: ExchangePhrases): LookupVerdict {
    const key = `${clientKey} ${apiKey} ${request.text}`;
    const text = phraseText(response);
    const lookup = this.#lookups.get(key) ?? { responses: [], variantByServer: new Map<string, number>(), lastVariant: 0 };

    const verdict = verdictOn(text, server, lookup);
    const isNew = lookup.responses[verdict.variant] !== text || !lookup.variantByServer.has(server);
    lookup.responses[verdict.variant] = text;
    lookup.variantByServer.set(server, verdict.variant);
    lookup.lastVariant = verdict.variant;
    if (isNew) this.#lookups.set(key, lookup, text.length + SERVER_BYTES);
    return verdict;
  }
}

function verdictOn(text: string, server: string, lookup: Lookup): LookupVerdict {
  if (lookup.responses.length === 0) return { variant: 0, breakReason: null };

  const variant = lookup.responses.indexOf(text);
  if (variant < 0) return { variant: unusedVariant(server, lookup), breakReason: 'changed' };
  if (variant === lookup.lastVariant) return { variant, breakReason: null };

  // If the servers merely take turns, `jump` lets the merger fold the steps into a loop after a few rounds.
  const hasServerChanged = (lookup.variantByServer.get(server) ?? variant) !== variant;
  return { variant, breakReason: hasServerChanged ? 'changed' : 'jump' };
}

/** The lowest variant that no other server gives at present. */
function unusedVariant(server: string, { variantByServer }: Lookup): number {
  const used = new Set<number>();
  for (const [other, variant] of variantByServer) if (other !== server) used.add(variant);

  let variant = 0;
  while (used.has(variant)) variant++;
  return variant;
}
