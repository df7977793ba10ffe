import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import { type Resource, resourceEntries } from '../../protocol/decode/resources.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { shownResources } from '../shown-configs.ts';
import { configCount } from '../tree/folded-configs.ts';
import type { HiddenEntries } from '../tree/tree.ts';

// A config takes a line of a tree, and a resource about fifteen. Longer trees than these would bury what follows them.
const MAX_CONFIGS = 120;
const MAX_RESOURCES = 10;
/** Enough for all configs of a topic. */
const SHORT_CONFIGS = 40;

export function hasLongTree({ exchange, request, response, leftOut }: DecodedExchange): boolean {
  if (exchange.apiKey !== DESCRIBE_CONFIGS) return false;
  if (response !== null && configCount(response, leftOut?.response) > MAX_CONFIGS) return true;
  return request !== null && [...resourceEntries(request)].length > MAX_RESOURCES;
}

/** What a shortened tree hides: all but the first configs of one resource. That is the first with an error, or else the first. */
export function allButOneResource(decoded: DecodedExchange): HiddenEntries {
  const failed = firstFailedResource(decoded);
  return { request: hiddenEntries(decoded, 'request', failed), response: hiddenEntries(decoded, 'response', failed) };
}

function firstFailedResource(decoded: DecodedExchange): Resource | null {
  for (const resource of shownResources(decoded, false)) if (resource.error !== null) return resource;
  return null;
}

function hiddenEntries(decoded: DecodedExchange, side: keyof HiddenEntries, preferred: Resource | null): Set<number> | null {
  const message = decoded[side];
  if (message === null) return null;

  const resources = [...resourceEntries(message)];
  const matching = resources.filter(({ index }) => !decoded.otherResources?.[side]?.has(index));
  const kept = matching.find(({ type, name }) => type === preferred?.type && name === preferred.name) ?? matching[0];
  const configs = kept === undefined ? [] : [...configEntries(message, kept.index)];
  const keptConfigs = configs.filter(({ index }) => !decoded.leftOut?.[side]?.has(index)).slice(0, SHORT_CONFIGS);

  const shown = new Set([kept, ...keptConfigs]);
  return new Set([...resources, ...configs].filter((entry) => !shown.has(entry)).map(({ index }) => index));
}
