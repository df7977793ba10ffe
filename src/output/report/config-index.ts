import { configEntries, keysAsked } from '../../protocol/decode/configs.ts';
import { textAt } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { resourceEntries } from '../../protocol/decode/resources.ts';
import { configApis } from '../../protocol/decode/secrets.ts';
import { memberEntry } from '../../protocol/decode/walk.ts';
import { messages } from '../../protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../protocol/schema/schemas.ts';
import { safeText } from '../safe-text.ts';
import { DistinctLists } from './distinct-lists.ts';
import type { IndexedConfig, IndexedResource } from './report.ts';
import { decodeRestored, restoredBytes, type VisibleFrame } from './visible-frame.ts';

/** In characters. Nobody types a longer value, such as a certificate, and it would take room from the exchanges. */
const LONGEST_VALUE = 256;

/** Collects the configs of frames for the report's search. Most resources have the same configs, and most frames the same resources. */
export class ConfigIndex {
  readonly configLists = new DistinctLists<IndexedConfig>();
  readonly resourceLists = new DistinctLists<IndexedResource>();
  readonly #schemas = new Schemas();

  constructor() {
    this.#schemas.add(messages);
  }

  /** Returns the index of the frame's list in {@link resourceLists}; null if its API has no configs. */
  add(frame: VisibleFrame, side: MessageSide): number | null {
    if (!configApis.has(frame.facts.apiKey)) return null;

    const decoded = decodeRestored(this.#schemas, frame.facts, side, restoredBytes(frame, side, 0));
    if (decoded === null) return null;

    const resources = Array.from(
      resourceEntries(decoded),
      ({ index, name }): IndexedResource => [safeText(name), this.configLists.add(configsOf(decoded, index))],
    );
    return this.resourceLists.add(resources);
  }
}

function configsOf(decoded: Decoded, resource: number): IndexedConfig[] {
  const askedKeys = keysAsked(decoded, resource);
  if (askedKeys !== null) return askedKeys.map((key) => [safeText(key)]);

  return Array.from(configEntries(decoded, resource), ({ index, key }) =>
    indexedConfig(key, textAt(decoded, memberEntry(decoded, index, 'value'))),
  );
}

export function indexedConfig(key: string, value: string | null): IndexedConfig {
  // A restored frame has zeros in place of a secret.
  const isSearchable = value !== null && value.length <= LONGEST_VALUE && !value.includes('\0');
  return isSearchable ? [safeText(key), safeText(value)] : [safeText(key)];
}
