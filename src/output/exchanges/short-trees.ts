import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { configEntries } from '../../protocol/decode/configs.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { hasEncodingFault } from '../../protocol/decode/malformed.ts';
import { type Resource, resourceEntries } from '../../protocol/decode/resources.ts';
import { childEntries, NO_ENTRY, nextAt, nodeAt } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import { shownResources } from '../shown-configs.ts';
import { configCount } from '../tree/folded-configs.ts';
import type { HiddenEntries } from '../tree/tree.ts';
import { GROUPED_RESOURCES } from './name-lists.ts';

// A config takes a line of a tree, and a resource about fifteen. Longer trees than these would bury what follows them.
const MAX_CONFIGS = 120;
/** Enough for all configs of a topic. */
const SHORT_CONFIGS = 40;
/** A message of another API is long if it has more fields than this. Each takes a line. */
const MAX_FIELDS = 300;

/** What the tree of an exchange leaves out. Null if it is short enough. */
export function hiddenInLongTree(decoded: DecodedExchange): HiddenEntries | null {
  if (decoded.exchange.apiKey === DESCRIBE_CONFIGS) return needsOnlyOneResource(decoded) ? allButOneResource(decoded) : null;

  const { request, response, leftOut } = decoded;
  const hiddenInRequest = furtherElements(request, leftOut?.request);
  const hiddenInResponse = furtherElements(response, leftOut?.response);
  if (hiddenInRequest === null && hiddenInResponse === null) return null;
  return { request: hiddenInRequest ?? leftOut?.request ?? null, response: hiddenInResponse ?? leftOut?.response ?? null };
}

/**
 * In each array of structs, all elements but the first, and the first with an error. Null if the message is short, or if it is incomplete
 * or malformed, since the fault may be in any element.
 */
function furtherElements(message: Decoded | null, leftOut: ReadonlySet<number> | null | undefined): Set<number> | null {
  if (message === null || message.tapeLength <= MAX_FIELDS * ENTRY_WORDS) return null;
  if (message.error !== null || hasEncodingFault(message)) return null;

  const hidden = new Set(leftOut);
  const hasError = (element: number) => firstError(message, undefined, element, nextAt(message, element)) !== NO_ENTRY;
  for (let index = 0; index < message.tapeLength; index = hidden.has(index) ? nextAt(message, index) : index + ENTRY_WORDS) {
    if (hidden.has(index) || nodeAt(message, index).kind !== Kind.array) continue;

    const structs = [...childEntries(message, index)].filter((each) => nodeAt(message, each).kind === Kind.struct && !hidden.has(each));
    const failed = structs.find(hasError);
    for (const element of structs.slice(1)) if (element !== failed) hidden.add(element);
  }
  return hidden.size > (leftOut?.size ?? 0) ? hidden : null;
}

function needsOnlyOneResource({ request, response, leftOut, otherResources }: DecodedExchange): boolean {
  if (otherResources?.response?.size) return true;

  const resources = request === null ? 0 : [...resourceEntries(request)].length;
  if (resources >= GROUPED_RESOURCES) return true;

  const configs = response === null ? 0 : configCount(response, leftOut?.response);
  return configs > (resources > 1 ? SHORT_CONFIGS : MAX_CONFIGS);
}

/** All but the first configs of one resource. That is the first with an error, or else the first. */
function allButOneResource(decoded: DecodedExchange): HiddenEntries {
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
