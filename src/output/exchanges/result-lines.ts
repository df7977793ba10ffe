import { indexed } from '../../base/collections.ts';
import { countText, many, plural } from '../../base/text/quantities.ts';
import { Describer } from '../../phrases/describer.ts';
import { phraseText } from '../../phrases/description.ts';
import { joined } from '../../phrases/words.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { askedKeys, type ShownConfig, type ShownResource, shownResources } from '../shown-configs.ts';
import { configRow, differenceRow, originOf } from './config-rows.ts';
import { type ConfigRow, configTableLines, OVERRIDE_MARK } from './config-table.ts';
import type { ConfigDifference } from './repeats.ts';
import { INDENT, labelledLines, STEP, textLines, type View } from './view.ts';

/** A resource with up to this many configs has all of them listed: with the heading, they fit on a screen. */
const FEW_CONFIGS = 10;
const NO_SCHEMA = 'not decoded: no schema for this version';

/**
 * Which configs of a resource are listed, besides those that differ from an earlier response:
 * - `overrides`: those requested by name or, if the request asked for all keys, those that override the default;
 * - `all`: all configs, with the overrides marked;
 * - `differences`: no others.
 */
export type Listing = 'overrides' | 'all' | 'differences';

/** The result of an exchange. For DescribeConfigs, the resources with their configs or errors. For other APIs, a short description. */
export function resultLines(decoded: DecodedExchange, listing: Listing, differences: readonly ConfigDifference[], view: View): string[] {
  const resources = decoded.exchange.apiKey === DESCRIBE_CONFIGS ? [...shownResources(decoded, view.showSecrets)] : [];
  const asked = askedKeys(decoded);
  const differencesOf = indexed(differences, ({ resource }) => resource);
  const lines = resources.flatMap((resource) => {
    if (resource.error !== null) return errorLines(resource, view);
    const facts = { resource, keys: asked.get(resource.name) ?? null, differences: differencesOf.get(resource.name) ?? [] };
    return resourceLines(facts, decoded, listing, view);
  });
  return lines.length > 0 ? lines : descriptionLines(decoded, view);
}

function descriptionLines(decoded: DecodedExchange, view: View): string[] {
  const { theme, showSecrets } = view;
  const { api, request, response, isBad } = new Describer({ showSecrets }).describe(decoded);
  const indent = ' '.repeat(INDENT);
  // The heading names the API, but not the API forwarded inside an Envelope.
  const asked = decoded.request === null ? NO_SCHEMA : joined(' ', decoded.forwarded !== null && api, phraseText(request));
  return [
    ...(asked === '' ? [] : labelledLines(`${indent}request   `, asked, theme.type, view)),
    ...labelledLines(`${indent}response  `, phraseText(response) || 'no error', isBad ? theme.bad : theme.value, view),
  ];
}

function errorLines({ name, error, errorMessage }: ShownResource, view: View): string[] {
  return [
    ...textLines(`${name}: ${error}`, view.theme.bad, view, INDENT),
    ...(errorMessage ? textLines(errorMessage, view.theme.name, view, INDENT + STEP, INDENT + STEP) : []),
  ];
}

interface ResourceFacts {
  readonly resource: ShownResource;
  /** The config keys that the request names; null if it asks for all. */
  readonly keys: readonly string[] | null;
  readonly differences: readonly ConfigDifference[];
}

function resourceLines({ resource, keys, differences }: ResourceFacts, decoded: DecodedExchange, listing: Listing, view: View): string[] {
  const { theme, full } = view;
  const configs = [...resource.configs];
  const isFiltered = decoded.leftOut !== null;
  if (listing === 'differences' ? differences.length === 0 : isFiltered && configs.length === 0 && resource.configCount > 0) return [];

  const differing = new Set(differences.map(({ key }) => key));
  const others = configs.filter(({ key }) => !differing.has(key));
  const isListed = listingPredicate(others, listing, keys !== null || isFiltered);
  const rows = [
    ...sorted(differences.map((difference) => differenceRow(difference, decoded.exchange.connection.server, full))),
    ...sorted(others.filter(isListed).map((config) => configRow(config, full))),
  ];
  const unlisted = others.filter((config) => !isListed(config));
  const isWhole = decoded.reason === null && configs.length === resource.configCount;
  const absent = isWhole && listing !== 'differences' ? absentText(keys ?? [], configs) : '';
  const notes = [
    unlisted.length > 0 &&
      (listing === 'differences' ? `${many(unlisted.length, 'other config')} unchanged` : unlistedText(unlisted, rows)),
    configs.some(({ source, isDefault }) => source === null && !isDefault) && 'DescribeConfigs v0 does not say where a value was set.',
  ];
  const count = countSuffix(resource, configs, keys === null) + (listing === 'all' ? legendSuffix(configs) : '');
  return [
    ...textLines(resource.name + count, theme.type, view, INDENT),
    ...configTableLines(rows, INDENT + STEP, listing === 'all', view),
    ...(absent === '' ? [] : textLines(absent, theme.code, view, INDENT + STEP)),
    ...notes.flatMap((note) => (note ? textLines(note, theme.about, view, INDENT + STEP) : [])),
  ];
}

/** Static configs are listed only if there are few: a broker has dozens, which would bury the dynamic ones. A topic inherits only a few. */
function listingPredicate(configs: readonly ShownConfig[], listing: Listing, areChosen: boolean): (config: ShownConfig) => boolean {
  if (listing === 'differences') return () => false;
  if (listing === 'all' || areChosen || configs.length <= FEW_CONFIGS) return () => true;
  const listsStatic = configs.filter((config) => originOf(config) === 'static').length <= FEW_CONFIGS;
  return (config) => (originOf(config) === 'static' ? listsStatic : originOf(config) !== 'default');
}

function sorted(rows: ConfigRow[]): ConfigRow[] {
  return rows.sort((one, other) => Number(one.key > other.key) - Number(one.key < other.key));
}

/** What follows a resource's name: `: 36 configs`. Nothing where the table has exactly the keys that were asked for. */
function countSuffix({ configCount }: ShownResource, configs: readonly ShownConfig[], asksForAll: boolean): string {
  if (!asksForAll && configs.length === configCount && configCount > 0) return '';
  return `: ${configs.length < configCount ? `${countText(configs.length)} of ` : ''}${many(configCount, 'config')}`;
}

/** `; * marks 11 dynamic and 32 static overrides` */
function legendSuffix(configs: readonly ShownConfig[]): string {
  const overrides = configs.map(originOf).filter((origin) => origin === 'dynamic' || origin === 'static');
  const counts = [...indexed(overrides.sort(), (origin) => origin)].map(([origin, { length }]) => `${countText(length)} ${origin}`);
  return overrides.length === 0 ? '' : `; ${OVERRIDE_MARK} marks ${counts.join(' and ')} ${plural(overrides.length, 'override')}`;
}

function unlistedText(unlisted: readonly ShownConfig[], listed: readonly ConfigRow[]): string {
  const statics = unlisted.filter((config) => originOf(config) === 'static').length;
  const defaults = unlisted.length - statics;
  const counts = [statics > 0 && many(statics, 'static broker config'), defaults > 0 && many(defaults, 'default')];
  const lead = listed.length > 0 ? 'and ' : statics === 0 ? 'no overrides, ' : '';
  return `${lead}${counts.filter(Boolean).join(', ')}; -f configs lists them`;
}

/** A broker ignores a key that it doesn't know, without an error (`ConfigHelper.createResponseConfig`). */
function absentText(keys: readonly string[], configs: readonly ShownConfig[]): string {
  const present = new Set(configs.map(({ key }) => key));
  const absent = keys.filter((key) => !present.has(key));
  return absent.length === 0 ? '' : `asked for, but not in the response: ${absent.join(', ')}`;
}
