import { grouped, indexed } from '../../../base/collections.ts';
import { describedValueText, meaningOf, SENSITIVE, sourceText, visibleText } from '../../../base/text/config-values.ts';
import { nonBreaking } from '../../../base/text/no-break.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, plain, typed } from '../../../contract/message.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { isSameValue, parentLoggers } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, BROKER_LOGGER, codeName, configSources, GROUP, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import * as say from '../../findings/say.ts';
import { spanOf } from '../../instants.ts';
import { isClusterDefault, ownSource } from '../../model/configs/values.ts';
import { type Configured, type LastValue, lastValuesOf } from './last-values.ts';
import type { PageFacts } from './page-facts.ts';
import { type Column, name, table } from './table.ts';

/** The defaults that a page shows beside the overrides: those that govern retention, compaction, size, timestamps, and where a group begins. */
const GOVERNING_KEYS: ReadonlyMap<number, readonly string[]> = new Map([
  [TOPIC, ['cleanup.policy', 'retention.ms', 'retention.bytes', 'max.message.bytes', 'message.timestamp.type', 'min.insync.replicas']],
  [GROUP, ['consumer.session.timeout.ms', 'share.auto.offset.reset', 'share.record.lock.duration.ms', 'share.delivery.count.limit']],
]);
/** Without `--full`, a longer value is cut. */
const MAX_VALUE_LENGTH = 60;

/** A value without a source counts as an override only if Kafka has another default. */
function isOverride(type: number, { origin, key, value }: LastValue): boolean {
  if (origin !== 'unknown') return origin !== 'default';
  const builtIn = configKey(type, key)?.default ?? null;
  return value !== null && value !== '' && !isSameValue(builtIn, value);
}

function valueText({ options, style }: PageFacts, { key, value, isSecret }: LastValue): Message {
  if (value === null) return plain(describedValueText(null, isSecret));
  if (isSecret && !options.showSecrets) return plain(SENSITIVE);
  const isCut = value.length > MAX_VALUE_LENGTH && Number.isFinite(style.maxRows);
  const meaning = meaningOf(key, value);
  const shown = isCut ? `${visibleText(value.slice(0, MAX_VALUE_LENGTH))}…` : visibleText(value);
  return typed('value', value, meaning === '' ? shown : nonBreaking(`${shown} (${meaning})`));
}

function valueColumns<Item extends { readonly last: LastValue }>(facts: PageFacts): Column<Item>[] {
  const sourceOf = ({ source, origin, isDescribed }: LastValue) =>
    `${sourceText(source ? codeName(configSources, source) : null, origin === 'default')}${isDescribed ? '' : ', not read back'}`;
  return [
    { heading: 'key', of: ({ last }) => plain(visibleText(last.key)) },
    { heading: 'value', of: ({ last }) => valueText(facts, last) },
    { heading: 'source', of: ({ last }) => plain(sourceOf(last)) },
  ];
}

/** The overrides of one resource, then its governing defaults. With `--key`, those keys instead. */
export function configSection(facts: PageFacts, configured: Configured | undefined, title = 'Configs'): Section {
  const all = configured ? lastValuesOf(configured, facts.options) : [];
  if (configured === undefined || all.length === 0) return { title, note: plain('not seen') };
  const { resource } = configured;
  const { hasKey } = facts.options;
  const governing = GOVERNING_KEYS.get(resource.type) ?? [];
  const rankOf = (last: LastValue) =>
    last.source === ownSource(resource) ? 3 : last.origin === 'dynamic' ? 2 : governing.includes(last.key) ? 1 : 0;
  const isShown = (last: LastValue) => (hasKey ? hasKey(last.key) : isOverride(resource.type, last) || governing.includes(last.key));
  const rows = all.filter(isShown).map((last) => ({ last, rank: rankOf(last) }));
  const described = all.filter(({ isDescribed }) => isDescribed);
  const when = described.length > 0 && message`described at ${facts.when(spanOf(described.map(({ at }) => at)).last)}`;
  const meaning = ({ last, rank }: (typeof rows)[number]) =>
    plain((resource.type !== BROKER && rank > 1 && facts.style.explain(resource.type, last.key)) || '');
  const isExplained = rows.some((row) => meaning(row)[0] !== '');
  const others = all.length - rows.length;
  return table(
    facts,
    title,
    rows.sort((one, other) => other.rank - one.rank),
    [...valueColumns(facts), isExplained && { heading: '', of: meaning }],
    {
      note: say.joined('; ', when, others > 0 && !hasKey && message`${say.number(others)} more have their defaults`),
      prose: isExplained && 'below',
      weightOf: ({ rank }) => rank,
      toneOf: ({ last }) => (isOverride(resource.type, last) ? undefined : 'muted'),
    },
  );
}

/** The loggers whose level differs from that of their nearest ancestor. A broker doesn't say whether a level is set or inherited. */
export function loggerSection(facts: PageFacts, configured: Configured, title = 'Loggers'): Section {
  const all = lastValuesOf(configured, facts.options);
  const byName = new Map(all.map((last) => [last.key, last]));
  const parentOf = ({ key }: LastValue) => parentLoggers(key).flatMap((parent) => byName.get(parent) ?? [])[0];
  const headOf = (last: LastValue): LastValue => {
    const parent = parentOf(last);
    return parent?.value === last.value ? headOf(parent) : last;
  };
  const { hasKey } = facts.options;
  const families: (readonly [LastValue, readonly LastValue[]])[] = hasKey
    ? all.filter(({ key }) => hasKey(key)).map((last) => [last, [last]] as const)
    : [...indexed(all, headOf)];
  const level = (last: LastValue | undefined) => (last === undefined || last.value === null ? null : name('value', last.value));
  const counts = Array.from(indexed(all, ({ value }) => value).values(), (same) => message`${same.length} at ${level(same[0]) ?? '?'}`);
  return table(
    facts,
    title,
    families.toSorted(([one], [other]) => parentLoggers(one.key).length - parentLoggers(other.key).length),
    [
      { heading: 'logger', of: ([head]) => plain(visibleText(head.key)) },
      { heading: 'level', of: ([head]) => level(head) },
      { heading: 'loggers below it at that level', of: ([, family]) => (hasKey ? null : family.length - 1) },
      {
        heading: 'its parent',
        of: ([head]) => level(parentOf(head)) && message`${plain(visibleText(parentOf(head)?.key ?? ''))} (${level(parentOf(head)) ?? ''})`,
      },
    ],
    { note: message`${say.counted(all.length, 'logger')}: ${say.joined(', ', ...counts)}`, weightOf: ([, family]) => family.length },
  );
}

/**
 * The overrides of many resources, or with `--key` those keys. Resources with the same values share their rows. What topics inherit from
 * the brokers is folded separately, since most topics have it in common.
 */
export function overrideSections(facts: PageFacts, resources: readonly Configured[]): Section[] {
  const { hasKey } = facts.options;
  const loggers = resources.filter(({ resource }) => resource.type === BROKER_LOGGER);
  const others = resources.filter((each) => !loggers.includes(each));
  const parts = others.flatMap((configured) => {
    const { resource } = configured;
    const shown = lastValuesOf(configured, facts.options).filter((last) => (hasKey ? hasKey(last.key) : isOverride(resource.type, last)));
    const isInherited = ({ source }: LastValue) => !hasKey && resource.type !== BROKER && Boolean(source) && source !== ownSource(resource);
    const [own, inherited] = [shown.filter((last) => !isInherited(last)), shown.filter(isInherited)];
    return [
      { configured, values: own, isInherited: false },
      ...inherited.map((last) => ({ configured, values: [last], isInherited: true })),
    ];
  });
  const rowsOf = (chosen: typeof parts, isBrief: boolean) =>
    grouped(chosen, ({ configured: { resource, server }, values }) => [
      resource.type,
      clusterIdOf(facts.cluster, server),
      values.map(({ key, value, source, isDescribed }) => [key, value, source, isDescribed]),
    ]).flatMap((same) => {
      const names = resourceNames(
        facts,
        same.map(({ configured }) => configured),
        isBrief,
      );
      return same[0].values.map((last, at) => ({ last, names: at === 0 ? names : [] }));
    });
  const section = (title: string, isInherited: boolean, note?: Message) => {
    const rows = rowsOf(
      parts.filter((part) => part.isInherited === isInherited),
      isInherited,
    );
    return table(
      { style: { maxRows: Number.POSITIVE_INFINITY } },
      title,
      rows,
      [{ heading: 'resource', of: ({ names }) => names }, ...valueColumns(facts)],
      { note },
    );
  };
  const without = parts.filter(({ values }) => values.length === 0).length;
  const lack = hasKey ? message`no matching key was seen` : message`no override was seen`;
  const note =
    others.length === 0
      ? plain('no config was described or set')
      : without > 0
        ? message`${lack} for ${without} of ${say.counted(others.length, 'resource')}`
        : undefined;
  return [
    { ...section(hasKey ? 'Configs' : 'Overrides', false, note), isWhole: true },
    { ...section('Inherited from the brokers', true), isWhole: true },
    ...loggers.map((each) =>
      loggerSection(facts, each, `Loggers of broker ${/^\d+$/.test(each.resource.name) ? each.resource.name : '?'}`),
    ),
  ];
}

/** `topic orders`, `topics a, b, c`; in brief, `40 topics`. */
function resourceNames({ cluster, style }: PageFacts, all: readonly Configured[], isBrief: boolean): Message {
  const [{ resource, server }] = all as [Configured];
  const noun = codeName(resourceTypes, resource.type).toLowerCase().replaceAll('_', ' ');
  const kind = resource.type === TOPIC ? 'topic' : resource.type === GROUP ? 'group' : 'resource';
  const nameOf = ({ resource: each }: Configured) =>
    each.type === BROKER && /^\d+$/.test(each.name)
      ? say.node(each.name)
      : isClusterDefault(each)
        ? plain('(default for all)')
        : name(kind, each.name);
  const isCounted = isBrief && all.length > 1 && Number.isFinite(style.maxRows);
  const names = isCounted
    ? say.counted(all.length, noun)
    : message`${say.plural(all.length, noun)} ${say.joined(', ', ...all.map(nameOf))}`;
  const clusterId = clusterIdOf(cluster, server);
  return say.joined(' of cluster ', names, clusterId !== null && name('cluster', clusterId));
}
