import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { resourceEntries } from '../../protocol/decode/resources.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { configCount } from '../tree/folded-configs.ts';
import type { HiddenEntries } from '../tree/tree.ts';

// A config takes a line of a tree, and a resource about fifteen. Longer trees than these would bury the exchanges after them.
const MAX_CONFIGS = 120;
const MAX_RESOURCES = 10;
/** Enough for all configs of a topic. */
const SHORT_CONFIGS = 40;

export function hasLongTree({ exchange, request, response, leftOut }: DecodedExchange): boolean {
  if (exchange.apiKey !== DESCRIBE_CONFIGS) return false;
  if (response !== null && configCount(response, leftOut?.response) > MAX_CONFIGS) return true;
  return request !== null && [...resourceEntries(request)].length > MAX_RESOURCES;
}

/** All but the first configs of the first resource that match the filter. */
export function beyondFirstResource({ request, response, leftOut, otherResources }: DecodedExchange): HiddenEntries {
  const hidden = (message: Decoded | null, side: 'request' | 'response') => {
    if (message === null) return null;
    const resources = Array.from(resourceEntries(message), ({ index }) => index);
    const first = resources.find((index) => !otherResources?.[side]?.has(index));
    const configs = first === undefined ? [] : Array.from(configEntries(message, first), ({ index }) => index);
    const shown = new Set([first, ...configs.filter((index) => !leftOut?.[side]?.has(index)).slice(0, SHORT_CONFIGS)]);
    return new Set([...resources, ...configs].filter((index) => !shown.has(index)));
  };
  return { request: hidden(request, 'request'), response: hidden(response, 'response') };
}
