import { isDeepStrictEqual } from 'node:util';
import { hostOf } from '../../../src/base/text/endpoint.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { type FilterOptions, summary, timeline, traffic } from '../../../src/index.ts';
import { exactPattern } from '../../../src/wording/exact-pattern.ts';
import { messageOf } from '../../../src/wording/message.ts';

type Input = Parameters<typeof summary>[0];
type Row = { readonly type: string };

const ANYWHERE = '0.0.0.0/0,::/0';
const EVERYTHING: FilterOptions = { since: '+0s', until: '+10000h', client: ANYWHERE, server: ANYWHERE };

/**
 * For row types that also contain counts, the fields that a filter must not change (the "facts"). For any other row type, all fields except
 * `see` are facts.
 */
const facts: Readonly<Record<string, readonly string[]>> = {
  capture: ['packets', 'bytes', 'firstTime', 'lastTime', 'connections', 'clusters'],
  api: ['apiName'],
  client: ['clientId'],
  refusal: ['clientId', 'principal', 'resourceName', 'errorName', 'missingAcl'],
  belowKafka4: ['clientId', 'apiName', 'apiVersion'],
  path: ['client', 'server', 'clientIds', 'rttMs'],
  load: ['type'],
  openConnections: ['type'],
  topic: ['topic', 'topicId'],
  flow: ['role', 'clientId', 'client', 'group', 'topic', 'topicId'],
  partition: ['topic', 'topicId', 'partition', 'leader', 'highWatermark', 'lastStableOffset'],
  group: ['group', 'topic', 'partitions', 'lag', 'lagSeconds'],
  lag: ['group', 'topic', 'partition', 'committed', 'highWatermark', 'lag', 'lagSeconds'],
  value: ['broker', 'resourceName', 'key', 'value', 'source'],
};
/** With `--until`, these row types show the state at that time, so they may differ from the unfiltered rows. */
const STATES = ['partition', 'group', 'lag', 'openConnections'];

function factOf(row: Row): string {
  return JSON.stringify({ ...row, see: undefined }, row.type in facts ? ['type', ...(facts[row.type] ?? [])] : null);
}

async function answers(capture: Input, filter: FilterOptions): Promise<Row[]> {
  const ofTimeline = await timeline(capture, { filter: { key: '*', ...filter } });
  // An `unseen` row is no fact of the capture. It explains an empty result, which a filter may cause.
  const timelineFacts = ofTimeline.filter(({ type }) => type !== 'unseen');
  return [...(await summary(capture, { filter })), ...(await traffic(capture, { filter })), ...timelineFacts];
}

/** Filters that must all keep this finding: one for each client, server, resource or config key that it names, and two for its times. */
function filtersFor(row: FindingRow): FilterOptions[] {
  const { clientId, client, server, resourceTypeName: type, resourceName: name, firstTime, lastTime } = row;
  const named = (messageOf(row, 'text') ?? []).flatMap((part): FilterOptions[] => {
    if (typeof part === 'string') return [];
    if (part.kind === 'broker') return [{ resource: `broker:${part.name}` }];
    if (part.kind === 'config') return [{ key: exactPattern(part.name) }];
    // A client that is named only for comparison is not a subject of the finding, so a filter for it need not keep the finding.
    if (part.kind === 'client') return part.isPeer ? [] : [{ clientId: part.isPattern ? part.value : exactPattern(part.value) }];
    return part.kind === 'topic' || part.kind === 'group' ? [{ [part.kind]: exactPattern(part.value) }] : [];
  });
  return [
    ...named,
    clientId && { clientId: exactPattern(clientId) },
    client && { client: hostOf(client) },
    server && /^[\d[]/.test(server) && { server },
    name && /^(TOPIC|GROUP|BROKER)$/.test(type ?? '') && { resource: `${type}:${exactPattern(name)}` },
    lastTime && { since: lastTime },
    firstTime && { since: firstTime, until: new Date(Date.parse(firstTime) + 1000).toISOString() },
  ].filter((filter): filter is FilterOptions => Boolean(filter));
}

/**
 * Checks three properties of filters, and returns a message for each violation:
 * 1. A filter that excludes nothing changes no row.
 * 2. A filter derived from a finding keeps that finding and the finding that caused it.
 * 3. Such a filter changes no fact (see `facts`).
 * At most `most` derived filters are tried.
 */
export async function violations(capture: Input, most = Number.POSITIVE_INFINITY): Promise<string[]> {
  const whole = await answers(capture, {});
  const wrong: string[] = [];
  const same = await answers(capture, EVERYTHING);
  const isSame = (row: Row, at: number) => isDeepStrictEqual({ ...row, see: null, filter: null }, { ...same[at], see: null, filter: null });
  const changed = whole.find((row, at) => !isSame(row, at)) ?? same[whole.length];
  if (changed) wrong.push(`a filter that excludes nothing changes ${JSON.stringify(changed)}`);

  const known = new Set(whole.map(factOf));
  const byFilter = new Map<string, FindingRow[]>();
  for (const row of whole.filter(isFinding))
    for (const filter of filtersFor(row).map((each) => JSON.stringify(each))) byFilter.set(filter, [...(byFilter.get(filter) ?? []), row]);
  for (const [text, expected] of [...byFilter].slice(0, most)) {
    const filter: FilterOptions = JSON.parse(text);
    const rows = await answers(capture, filter);
    const ids = new Set(rows.filter(isFinding).map(({ id }) => id));
    for (const { id, causedBy, code } of expected)
      if (!ids.has(id) || (causedBy && !ids.has(causedBy))) wrong.push(`${text} loses ${code}`);
    const invented = rows.find((row) => !(filter.until && STATES.includes(row.type)) && !known.has(factOf(row)));
    if (invented) wrong.push(`${text} changes a fact: ${factOf(invented)}`);
  }
  return wrong;
}

function isFinding(row: Row): row is FindingRow {
  return row.type === 'finding';
}
