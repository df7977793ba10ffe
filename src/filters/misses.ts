import { nearest } from '../base/text/nearest.ts';
import { MAX_TOPIC_NAMES } from '../limits.ts';
import type { TextTest } from './pattern.ts';
import { looksLikeTopicId } from './topic-choice.ts';

const LISTED_NAMES = 4;
/** Longer names are not kept for hints. Every valid topic name fits, since Kafka's `Topic.MAX_NAME_LENGTH` is 249. */
const LONGEST_NAME = 256;
/** A topic and a partition, as Kafka's `TopicPartition.toString` writes them: `orders-3`. */
const PARTITION = /^(.+)-(\d+)$/;

/** Collects the names that one filter option rejects. If the option never matches, they are used to suggest what the user meant. */
export class Misses {
  readonly noun: string;
  readonly #asked: readonly string[];
  /** Null after the first match. */
  #rejected: Set<string> | null = new Set();
  readonly #rejectedTopics = new Set<string>();

  /** `noun` is the plural that hints use, such as `client ids`. `asked` has the names and patterns that the user gave. */
  constructor(noun: string, asked: readonly string[]) {
    this.noun = noun;
    this.#asked = asked;
  }

  get hasMatched(): boolean {
    return this.#rejected === null;
  }

  /** Records whether a name matched the option, and returns `isMatch`. */
  note(name: string, isMatch: boolean, isTopic = false): boolean {
    if (isMatch) this.#rejected = null;
    else if (this.#rejected !== null && this.#rejected.size < MAX_TOPIC_NAMES && name.length <= LONGEST_NAME) {
      this.#rejected.add(name);
      if (isTopic) this.#rejectedTopics.add(name);
    }
    return isMatch;
  }

  /** A sentence that suggests the names the user may have meant; empty if the option matched, or was never tested against a name. */
  hints(): string[] {
    const hint = this.#rejected && this.#bestHint([...this.#rejected].filter((name) => name !== ''));
    return hint === null ? [] : [hint];
  }

  #bestHint(names: string[]): string | null {
    const partitionHint = this.#partitionHint();
    if (partitionHint !== null) return partitionHint;

    const similar = new Set(this.#asked.flatMap((asked) => similarNames(asked, names)));
    if (similar.size > 0) return `Similar ${this.noun}: ${quotedNames([...similar])}.`;

    const withoutIds = names.filter((name) => !(this.#rejectedTopics.has(name) && looksLikeTopicId(name)));
    if (withoutIds.length > 0) return `The capture has other ${this.noun}: ${quotedNames(withoutIds.sort())}.`;
    return names.length === 0 ? null : `The capture has other topic ids: ${quotedNames(names.sort())}.`;
  }

  /** Kafka's logs write partition 3 of `orders` as `orders-3`, which is easily taken for a topic. */
  #partitionHint(): string | null {
    for (const asked of this.#asked) {
      const [, topic = '', index] = PARTITION.exec(asked) ?? [];
      if (index !== undefined && this.#rejectedTopics.has(topic))
        return `${quotedNames([asked])} is probably partition ${index} of topic ${quotedNames([topic])}: give only the topic's name.`;
    }
    return null;
  }
}

/** The name whose spelling is nearest to `asked`, if any is close, and the names that contain `asked`. */
function similarNames(asked: string, names: readonly string[]): string[] {
  const ofSimilarLength = names.filter(({ length }) => Math.abs(length - asked.length) <= 1 + asked.length / 3);
  const nearestName = nearest(asked, ofSimilarLength);

  const part = asked.replaceAll('*', '').toLowerCase();
  const containing = names.filter((name) => name.toLowerCase().includes(part));
  return nearestName === null ? containing : [nearestName, ...containing];
}

function quotedNames(names: readonly string[]): string {
  const idsLast = names.toSorted((one, other) => Number(looksLikeTopicId(one)) - Number(looksLikeTopicId(other)));
  const shown = idsLast.slice(0, LISTED_NAMES).map((name) => JSON.stringify(name));
  return shown.join(', ') + (names.length > LISTED_NAMES ? ` and ${names.length - LISTED_NAMES} more` : '');
}

/** Wraps a test so that it records its results in a new `Misses`, which is added to `all`. `shown` gives the part of a name to suggest. */
export function recordingMisses(
  all: Misses[],
  noun: string,
  asked: readonly string[],
  test: TextTest,
  shown = (name: string) => name,
): TextTest {
  const misses = new Misses(noun, asked);
  all.push(misses);
  return (name) => (misses.hasMatched ? test(name) : misses.note(shown(name), test(name)));
}
