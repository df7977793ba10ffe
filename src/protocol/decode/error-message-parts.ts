// Finds the places where a broker's error message repeats something that it was given. Each search takes linear time, since a capture may
// be crafted.

/** The part `[start, end)` of a message. */
export interface Span {
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** Matches the words of a JAAS config, a list or a sentence. */
const WORD = /[^ \t\r\n"'`=,;:()[\]{}<>]+/g;
/** A mark after a letter is an apostrophe. */
const OPENING_MARK = /(?<!\w)['"`]/g;
/** Java prints a map as `{key=value}`, and Scala as `Map(key -> value)`. `ConfigResource` prints its type in the same way. */
const ASSIGNED_VALUE = /(?<=(?<!\(type)=| -> )[^\s'"`][^\s,)}]*/g;

const WORD_OR_NUMBER = /^(?:[A-Z]?[a-z]+|-?\d*|\.*)$/;
const JAVA_EXCEPTION = /^(?:org\.apache\.kafka|kafka|javax?)\.[\w.$]*Exception$/;
/** The other words of Kafka's messages about configs. */
const KAFKA_TERMS: ReadonlySet<string> = new Set([
  ...['BOOLEAN', 'STRING', 'INT', 'SHORT', 'LONG', 'DOUBLE', 'LIST', 'CLASS', 'PASSWORD'],
  ...['ConfigResource', 'BROKER', 'BROKER_LOGGER', 'TOPIC', 'GROUP', 'CLIENT_METRICS', 'SET', 'DELETE', 'APPEND', 'SUBTRACT'],
  ...['A', 'ELR', 'JAAS', 'SASL', 'SSL', 'non-null', 'non-empty', 'semi-colon', 'per-broker', 'Cluster-level'],
]);

function spanOf(message: string, start: number, end: number): Span {
  return { text: message.slice(start, end), start, end };
}

/** The words of a text, without the full stop that ends a sentence. */
export function wordsIn(text: string): Span[] {
  return Array.from(text.matchAll(WORD), ({ 0: word, index }) => {
    const length = word.length > 1 && word.endsWith('.') ? word.length - 1 : word.length;
    return spanOf(text, index, index + length);
  });
}

/** Whether a word looks like the broker's own text: a plain word, a number, or one of Kafka's terms. */
export function isProse(word: string): boolean {
  return WORD_OR_NUMBER.test(word) || KAFKA_TERMS.has(word) || JAVA_EXCEPTION.test(word);
}

/**
 * The texts in quotation marks, except for the harmless ones. Kafka doesn't escape the marks inside a text, so one that is not harmless
 * extends to the last such mark of the message.
 */
export function* quotedParts(message: string, isHarmless: (text: string) => boolean): Generator<Span> {
  let next = 0;
  for (const { 0: mark, index } of message.matchAll(OPENING_MARK)) {
    if (index < next) continue;

    const start = index + 1;
    const firstEnd = message.indexOf(mark, start);
    const endsThere = firstEnd >= 0 && !/\w/.test(message.charAt(firstEnd + 1));
    if (endsThere && isHarmless(message.slice(start, firstEnd))) {
      next = firstEnd + 1;
      continue;
    }

    const end = firstEnd < 0 ? message.length : message.lastIndexOf(mark);
    yield spanOf(message, start, end);
    next = end + 1;
  }
}

/** The values of `key=value` and `key -> value` that are not in quotation marks. */
export function assignedValues(message: string): Span[] {
  return Array.from(message.matchAll(ASSIGNED_VALUE), ({ 0: value, index }) => spanOf(message, index, index + value.length));
}

/**
 * The value and the key in the message of a `ConfigException`; null if it is another message. If the message joins several of them, the
 * value extends over all, and the key is null.
 */
export function invalidValueIn(message: string): { readonly value: Span; readonly key: string | null } | null {
  const beforeKey = ' for configuration ';
  const value = between(message, 'Invalid value ', beforeKey);
  if (value === null) return null;
  if (value.text.includes(beforeKey)) return { value, key: null };

  const [key] = wordsIn(message.slice(value.end + beforeKey.length));
  return { value, key: key?.text ?? null };
}

/** The token at which `JaasConfig` stopped parsing; null if it is another message. */
export function jaasTokenIn(message: string): Span | null {
  const after = "' in JAAS config";
  return between(message, "Value not specified for key '", after) ?? between(message, "control flag '", after);
}

/** The text from the first `before` to the last `after`. */
function between(message: string, before: string, after: string): Span | null {
  const at = message.indexOf(before);
  const end = message.lastIndexOf(after);
  return at < 0 || end < at + before.length ? null : spanOf(message, at + before.length, end);
}
