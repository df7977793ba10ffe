import { configEntries, keysAsked } from '../../protocol/decode/configs.ts';
import { resourceEntries } from '../../protocol/decode/resources.ts';
import { configApis } from '../../protocol/decode/secrets.ts';
import { messages } from '../../protocol/schema/generated/messages.ts';
import { type MessageSide, Schemas } from '../../protocol/schema/schemas.ts';
import { safeText } from '../safe-text.ts';
import { decodeRestored, restoredBytes, type VisibleFrame } from './visible-frame.ts';

/** Collects the config keys of frames for the report's search. Most frames have the same keys, and share one list. */
export class KeyLists {
  readonly #schemas = new Schemas();
  readonly #indexes = new Map<string, number>();

  constructor() {
    this.#schemas.add(messages);
  }

  get all(): string[] {
    return [...this.#indexes.keys()];
  }

  /** The index of the frame's list in {@link all}; null if it has no keys. */
  indexOf(frame: VisibleFrame, side: MessageSide): number | null {
    const decoded = configApis.has(frame.facts.apiKey)
      ? decodeRestored(this.#schemas, frame.facts, side, restoredBytes(frame, side, 0))
      : null;
    if (decoded === null) return null;
    const keys = [...resourceEntries(decoded)].flatMap(
      ({ index }) => keysAsked(decoded, index) ?? Array.from(configEntries(decoded, index), ({ key }) => key),
    );
    if (keys.length === 0) return null;
    const list = safeText([...new Set(keys)].join(' '));
    if (!this.#indexes.has(list)) this.#indexes.set(list, this.#indexes.size);
    return this.#indexes.get(list) ?? null;
  }
}
