import { textAt } from '../../decode/content.ts';
import type { Decoded } from '../../decode/decoded.ts';
import { type Resource, resourcesOf } from '../../decode/resources.ts';
import { auxAt, bodyEntry, childEntries, memberEntry, NO_ENTRY, nextAt } from '../../decode/walk.ts';
import type { DecodedExchange, SaslFacts } from '../../kafka/decoded-exchange.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../schema/api-keys.ts';
import { codeName } from '../../schema/enums.ts';
import { errorNames } from '../../schema/error-codes.ts';
import { plainName, resourceText, resourceTypeName } from '../resource-text.ts';
import { shownResources } from '../shown-configs.ts';
import { counted, missingReason, reasonText } from '../words.ts';
import { requestGist, responseGist } from './traffic-gist.ts';

const ALTER_APIS: ReadonlySet<number> = new Set([33, 44]);
const NONE = 0;
/** As many are told with their values. */
const FEW_CONFIGS = 3;

/** What came of a request, in a few words. Texts may hold bytes from the wire: whoever prints them escapes them. */
export interface Answer {
  readonly text: string;
  /** An error, or less than an answer. */
  readonly isBad: boolean;
}

/** What a request asks for: `topic orders`, `12 topics, all keys`, `broker 1: log.retention.ms`. May hold bytes from the wire. */
export function askedText(decoded: DecodedExchange): string {
  const { exchange, request, forwarded, sasl } = decoded;
  const { apiKey } = exchange;
  if (forwarded !== null) return `Envelope: ${messageText(forwarded.apiKey, forwarded.request, decoded)}`;
  if (sasl !== null) return `SaslAuthenticate${saslText(sasl)}`;
  if (apiKey !== DESCRIBE_CONFIGS) return messageText(apiKey, request, decoded);
  const resources = request === null ? [] : resourcesOf(request);
  const what = resources.length === 0 ? '' : resourcesText(resources);
  if (request === null) return 'not decoded';
  if (resources.length === 0) return request.error === null ? 'no resources' : 'not decoded';
  return what + keysText(request, resources.length);
}

/** `IncrementalAlterConfigs topic orders` */
function messageText(apiKey: number, request: Decoded | null, decoded: DecodedExchange): string {
  const what = request === null ? '' : isAboutConfigs(request) ? resourcesText(resourcesOf(request)) : requestGist(request, decoded);
  return what === '' ? codeName(apiNames, apiKey) : `${codeName(apiNames, apiKey)} ${what}`;
}

function isAboutConfigs({ plan: { apiKey } }: Decoded): boolean {
  return apiKey === DESCRIBE_CONFIGS || ALTER_APIS.has(apiKey);
}

function saslText({ mechanism, user }: SaslFacts): string {
  return `${mechanism === null ? '' : ` ${mechanism}`}${user === null ? '' : ` user ${user}`}`;
}

/** What was answered: `26 configs`, `retention.ms=3600000 (DYNAMIC_TOPIC_CONFIG)`, `1 of 3 refused: TOPIC_AUTHORIZATION_FAILED`, `no answer: connection reset`. */
export function answerOf(decoded: DecodedExchange, showSecrets: boolean): Answer {
  const { exchange, reason, response } = decoded;
  if (reason === 'no-answer-asked') return { text: 'acks=0', isBad: false };
  if (exchange.response === null) return { text: `no response${missingReason(reason)}`, isBad: true };
  const why = reason === null ? '' : `: ${reasonText(reason)}`;
  if (response === null) return { text: `not decoded${why}`, isBad: true };
  const { text, isBad } = contentsOf(decoded.forwarded?.response ?? response, decoded);
  if (reason === null && !isBad) return { text: fewConfigs(decoded, showSecrets) ?? text, isBad };
  return reason === null ? { text, isBad } : { text: `${text}, partial${why}`, isBad: true };
}

/** The configs of an answer with their values, where they are few; null where they aren't, or there are none. */
function fewConfigs(decoded: DecodedExchange, showSecrets: boolean): string | null {
  if (decoded.exchange.apiKey !== DESCRIBE_CONFIGS) return null;
  const resources = [...shownResources(decoded, showSecrets)];
  const texts: string[] = [];
  for (const { name, configs } of resources) {
    for (const { text, source } of configs) {
      if (texts.length === FEW_CONFIGS) return null;
      texts.push(`${resources.length === 1 ? '' : `${name}: `}${text}${source === null ? '' : ` (${source})`}`);
    }
  }
  return texts.length === 0 ? null : texts.join(', ');
}

function contentsOf(response: Decoded, decoded: DecodedExchange): Answer {
  const results = isAboutConfigs(response) ? resultsEntry(response, bodyEntry(response)) : NO_ENTRY;
  if (results === NO_ENTRY) return responseGist(response, decoded);
  const errors = new Set<string>();
  let refused = 0;
  let total = 0;
  let configs = 0;
  let missing = decoded.leftOut?.response?.size ?? 0;
  for (const result of childEntries(response, results)) {
    const error = memberEntry(response, result, 'errorCode');
    const list = memberEntry(response, result, 'configs');
    total += 1;
    if (list !== NO_ENTRY) {
      configs += Math.max(0, auxAt(response, list));
      missing += missingConfigs(response, list);
    }
    if (error === NO_ENTRY || auxAt(response, error) === NONE) continue;
    refused += 1;
    errors.add(codeName(errorNames, auxAt(response, error)));
  }
  const share = missing === 0 ? '' : `${configs - missing} of `;
  if (refused === 0 && response.plan.apiKey !== DESCRIBE_CONFIGS) return { text: 'done', isBad: false };
  if (refused === 0) return { text: total === 0 ? 'no resources' : share + counted(configs, 'config'), isBad: false };
  const names = [...errors].join(', ');
  return { text: total === 1 ? names : `${refused} of ${total} refused: ${names}`, isBad: true };
}

/** How many configs of a list weren't decoded whole: decoding stopped inside the list, which then is the last of the tape. */
function missingConfigs(response: Decoded, list: number): number {
  const stopped = response.error && /\.configs\[(\d+)\]/.exec(response.error.path);
  return stopped && nextAt(response, list) === response.tapeLength ? auxAt(response, list) - Number(stopped[1]) : 0;
}

/** The list of results; AlterConfigs and IncrementalAlterConfigs call it responses. */
function resultsEntry(response: Decoded, body: number): number {
  return memberEntry(response, body, ALTER_APIS.has(response.plan.apiKey) ? 'responses' : 'results');
}

function resourcesText(resources: readonly Resource[]): string {
  const [first] = resources;
  if (resources.length === 1 && first !== undefined) return resourceText(resourceTypeName(first.type), first.name);
  const counts = new Map<number, number>();
  for (const { type } of resources) counts.set(type, (counts.get(type) ?? 0) + 1);
  return [...counts].map(([type, count]) => `${count} ${plural(plainName(resourceTypeName(type)), count)}`).join(', ');
}

function plural(noun: string, count: number): string {
  return count === 1 || noun.endsWith('s') ? noun : `${noun}s`;
}

/** What follows the resources: all keys goes without saying for one resource. */
function keysText(request: Decoded, resources: number): string {
  const wanted = new Set<string>();
  for (const resource of childEntries(request, memberEntry(request, bodyEntry(request), 'resources'))) {
    wanted.add(keysOf(request, memberEntry(request, resource, 'configurationKeys')));
  }
  if (wanted.size > 1) return ', different keys';
  const [keys = ''] = wanted;
  return keys === ', all keys' && resources === 1 ? '' : keys;
}

function keysOf(request: Decoded, list: number): string {
  if (list === NO_ENTRY) return '';
  if (auxAt(request, list) < 0) return ', all keys';
  if (auxAt(request, list) === 0) return ', an empty list of keys';
  return `: ${Array.from(childEntries(request, list), (key) => textAt(request, key)).join(', ')}`;
}
