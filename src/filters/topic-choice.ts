import type { TopicFilter } from '../dissection/interfaces.ts';
import { unjudgedExchanges } from '../protocol/decode/unnamed-topics.ts';
import { TOPIC } from '../protocol/schema/enums.ts';
import type { ResourceTest } from './resource-pattern.ts';

/** A topic id: 16 bytes in base64url. */
const ID = /^[\w-]{21}[AQgw]$/;
const TOPIC_TYPE = /^(topic|2):/i;
const ANY_TYPE = /^[^/]*:/;
/** The most unresolved topic ids that are kept. The diagnostic lists a few of them. */
const REMEMBERED_IDS = 1000;

/** A name can have the length of an id, but an id almost always has a capital letter. */
export function looksLikeTopicId(text: string): boolean {
  return ID.test(text) && text !== text.toLowerCase();
}

/**
 * Matches topics against `--resource` and `--topic`, by name or by id. It also counts the exchanges that could not be matched because the
 * name of a topic id was unknown.
 */
export class TopicChoice implements TopicFilter {
  readonly #test: ResourceTest;
  /** Ids, names and patterns. */
  readonly #asked: readonly string[];
  readonly needsNames: boolean;
  /** A topic may have been given by its id. */
  readonly hasIds: boolean;
  readonly #unjudgedIds = new Set<string>();
  #unjudged = 0;
  #lastUnjudged: object | null = null;

  constructor(parts: readonly string[], test: ResourceTest) {
    this.#test = test;
    this.#asked = parts.filter((part) => TOPIC_TYPE.test(part) || !ANY_TYPE.test(part)).map((part) => part.replace(TOPIC_TYPE, ''));
    this.hasIds = this.#asked.some((part) => ID.test(part));
    this.needsNames = !this.#asked.includes('*') && this.#asked.some((part) => !looksLikeTopicId(part));
  }

  /** Patterns apply only to names, since `a*` would match ids by chance. */
  has(name: string | null, id: string | null): boolean {
    if (id !== null && this.#asked.includes(id)) return true;
    return name === null ? this.#asked.includes('*') : this.#test({ type: TOPIC, name });
  }

  mayBeId(topic: string): boolean {
    return ID.test(topic);
  }

  /** Whether the filter needs the name of the topic with this id to decide. */
  needsNameOf(id: string): boolean {
    return this.needsNames && !this.#asked.includes(id);
  }

  /** Records that an exchange was rejected, and has a topic id whose name is unknown. */
  noteUnresolvedId(exchange: object, id: string): void {
    if (!this.needsNameOf(id)) return;
    if (exchange !== this.#lastUnjudged) this.#unjudged++;
    this.#lastUnjudged = exchange;
    if (this.#unjudgedIds.size < REMEMBERED_IDS) this.#unjudgedIds.add(id);
  }

  unnamedIdsDiagnostic(nameOf: (id: string) => string | null) {
    const ids = [...this.#unjudgedIds];
    if (ids.length === 0) return null;
    const matching = ids.filter((id) => this.has(nameOf(id), id));
    return unjudgedExchanges(this.#unjudged, ids, matching);
  }
}
