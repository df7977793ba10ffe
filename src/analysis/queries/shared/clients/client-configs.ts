import type { ProfileRow } from '../../../../contract/profile-row.ts';
import { literal, type Message, messageText, typed, withMessages } from '../../../../wording/message.ts';
import { isJavaClient, profileSettings } from '../../../../wording/profile-settings.ts';
import { codecsText } from '../../../entities/traffic.ts';
import { MAX_LISTED_VALUES } from '../../../model/clients/profiles.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';

/** The settings that a client's requests reveal, sorted by key. */
export function configsOf(facts: ClientFacts): ProfileRow['configs'] {
  const settings: (readonly [key: string, values: readonly (string | number)[]])[] = [...facts.profile.settings];
  const codecs = configuredCodecs(facts);
  if (codecs.length > 0) settings.push(['compression.type', codecs]);
  settings.sort(([oneKey], [otherKey]) => (oneKey < otherKey ? -1 : 1));

  const configs: Record<string, string> = {};
  const messages: Record<string, Message> = {};
  for (const [key, values] of settings) {
    messages[key] = valuesText(key, values);
    configs[key] = messageText(messages[key]);
  }
  return withMessages(configs, messages);
}

/**
 * The `compression.type` setting, inferred from the client's batches. librdkafka and franz-go send a batch uncompressed if compression
 * doesn't shrink it, so an uncompressed batch implies `none` only for the Java client.
 */
function configuredCodecs({ writes, profile }: ClientFacts): string[] {
  const codecBits = writes.reduce((bits, { clientTraffic }) => bits | clientTraffic.codecs, 0);
  const usedCodecs = codecsText(codecBits)?.split(',') ?? [];
  const isJava = profile.software.length > 0 && profile.software.every(isJavaClient);
  return isJava ? usedCodecs : usedCodecs.filter((codec) => codec !== 'none');
}

/** The values that one setting had: `500`, `gzip or lz4`, `29000 to 30000`. */
function valuesText(key: string, values: readonly (string | number)[]): Message {
  // A profile keeps only a few values of a setting, but always the least and the greatest number.
  const numbers = values.filter((value) => typeof value === 'number');
  const mayLackValues = numbers.length === MAX_LISTED_VALUES;
  if (mayLackValues) return literal(`${Math.min(...numbers)} to ${Math.max(...numbers)}`);
  if (numbers.length > 0) return literal(numbers.join(' or '));

  // Kafka's standard values are no secret. Any other value is typed, so that `--redact` replaces it.
  const { standardValues, kind = 'text' } = profileSettings.get(key) ?? {};
  const texts = values.map(String).map((value) => (standardValues?.test(value) ? literal(value) : typed(kind, value, value)));
  return say.joined(' or ', ...texts);
}
