import type { TopicFilter } from '../dissection/interfaces.ts';
import { unjudgedExchanges } from '../protocol/decode/unnamed-topics.ts';
import { TOPIC } from '../protocol/schema/enums.ts';
import type { ResourceTest } from './resource-pattern.ts';

/** Kafka's text form of a topic id: 16 bytes in URL-safe base64, without padding (`Uuid.toString`). */
export const TOPIC_ID = /^[\w-]{21}[AQgw]$/;
const TOPIC_TYPE = /^(topic|2):/i;
const ANY_TYPE = /^[^/]*:/;
/** The most unresolved topic ids that are kept. The diagnostic lists a few of them. */
const REMEMBERED_IDS = 1000;

/**
 * Whether a text is probably a topic id. A topic name can match `TOPIC_ID` too, but names are usually in lower case, while a random id
 * almost always has a capital letter.
 */
export function looksLikeTopicId(text: string): boolean {
  return TOPIC_ID.test(text) && text !== text.toLowerCase();
}

/**
 * Matches topics against `--resource` and `--topic`, by name or by id. From version 13 on, a Fetch names its topics only by id (KIP-516), so
 * `--topic orders` can't match it unless the capture shows which id that is. Such exchanges are counted, so that the user can be told.
 */
export class TopicChoice implements TopicFilter {
  readonly #test: ResourceTest;
  /** The topic ids, names and patterns that the user gave, without the prefix `topic:`. */
  readonly #asked: readonly string[];
  /** Whether the user gave a topic name, or a pattern other than `*`. Neither can be compared with an id alone. */
  readonly needsNames: boolean;
  /** Whether the user gave a value that has the form of a topic id. */
  readonly hasIds: boolean;
  /** The ids without a name, and how many exchanges with such an id were rejected. */
  readonly #unresolvedIds = new Set<string>();
  #rejectedCount = 0;
  #latestRejected: object | null = null;

  constructor(parts: readonly string[], test: ResourceTest) {
    this.#test = test;
    const mayBeTopic = (part: string) => TOPIC_TYPE.test(part) || !ANY_TYPE.test(part);
    this.#asked = parts.filter(mayBeTopic).map((part) => part.replace(TOPIC_TYPE, ''));
    this.hasIds = this.#asked.some((part) => TOPIC_ID.test(part));
    this.needsNames = !this.#asked.includes('*') && this.#asked.some((part) => !looksLikeTopicId(part));
  }

  /** Whether a topic matches; `name` or `id` is null if unknown. Patterns apply only to names, since `a*` would match ids by chance. */
  has(name: string | null, id: string | null): boolean {
    if (id !== null && this.#asked.includes(id)) return true;
    return name === null ? this.#asked.includes('*') : this.#test({ type: TOPIC, name });
  }

  mayBeId(topic: string): boolean {
    return TOPIC_ID.test(topic);
  }

  /** Whether the filter needs the name of the topic with this id to decide. */
  needsNameOf(id: string): boolean {
    return this.needsNames && !this.#asked.includes(id);
  }

  /** Records that an exchange was rejected, and has a topic id whose name is unknown. */
  noteUnresolvedId(exchange: object, id: string): void {
    if (!this.needsNameOf(id)) return;

    // An exchange with several such ids counts once.
    if (exchange !== this.#latestRejected) this.#rejectedCount++;
    this.#latestRejected = exchange;
    if (this.#unresolvedIds.size < REMEMBERED_IDS) this.#unresolvedIds.add(id);
  }

  /** The diagnostic about the exchanges that {@link noteUnresolvedId} recorded; null if there are none. */
  unnamedIdsDiagnostic(nameOf: (id: string) => string | null) {
    const ids = [...this.#unresolvedIds];
    if (ids.length === 0) return null;

    // A name may have become known after its exchanges were rejected.
    const matching = ids.filter((id) => this.has(nameOf(id), id));
    return unjudgedExchanges(this.#rejectedCount, ids, matching);
  }
}
