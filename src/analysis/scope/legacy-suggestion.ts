import type { PacketTime } from '../../capture/packet.ts';
import { exactPattern } from '../../printed/exact-pattern.ts';
import { isoTime } from '../../printed/time.ts';
import { TOPIC } from '../../schema/enums.ts';
import { filterWords, type OptionWords, withOptions } from '../../text/filter-words.ts';
import type { Finding } from '../findings/rule.ts';
import { elapsed } from '../instants.ts';
import { derived } from '../model/cluster.ts';
import { RECOVERY_MILLIS } from '../timings.ts';
import { statedNames } from './names.ts';
import { QUICK_MILLIS, type Scope } from './scope.ts';

/** `--since 18:15` means a time within so long after the capture's start. */
const UNAMBIGUOUS_MILLIS = 22 * 3_600_000;
/** Their exchanges always name their topics. A Fetch in a session doesn't (KIP-227). */
const TOPIC_APIS = /^((Produce|Metadata|DescribeTopicPartitions|AlterPartition|(Txn)?OffsetCommit|ListOffsets|(Create|Delete)Topics),?)+$/;

/** They sum up a span of time, so a filter's time is kept only if the whole finding lies in it. */
const ROW_COMMANDS = ['summary', 'timeline', 'traffic'];

/** Completes a rule's command: it begins at the evidence, has the finding's topic, and keeps the filters that let the evidence through. */
export function suggestion(finding: Finding, scope: Scope): string[] {
  const { see = [], first, proof } = finding;
  if (see.length === 0) return [];
  const evidence = proof ?? first;
  const { since, until, localTime, resource, topic, group, key, nonDefault, ...ofExchanges } = scope.filter?.options ?? {};
  const isChosen = evidence !== null && scope.hasPacket(evidence);
  const kept = filterWords({ ...(isChosen ? ofExchanges : addressesOf(finding, scope)), localTime });
  if (!ROW_COMMANDS.includes(see[0] ?? ''))
    return withOptions(see, [...widthOf(see), ...topicOf(finding, scope), ...kept, ...timeOf(finding, scope)]);
  const words = withOptions(see, [...kept, ...filterWords(scope.overlaps(finding.last, first) ? { since, until } : {})]);
  const isOfOneServer = /^(path|tls|notKafka)$/.test(see[2] ?? '') && statedNames(scope.cluster, finding).servers.size === 1;
  return isOfOneServer && finding.server ? withOptions(words, [['--server', finding.server.address]]) : words;
}

/** A line that is cut to the terminal's width keeps its error and latency, but not addresses, ISRs or settings. */
function widthOf(see: readonly string[]): OptionWords[] {
  return see[1] === 'line' && !see.some((word) => /^--(error|status|slower-than)/.test(word)) ? [['--full']] : [];
}

/** For evidence that is no chosen exchange: the filters that the finding's own members pass. */
function addressesOf({ client, server, clientId }: Finding, { filter }: Scope): object {
  return {
    ...(client && filter?.head.client?.(client) && { client: filter.options.client }),
    ...(server && filter?.head.server?.(server.address) && { server: filter.options.server }),
    ...(clientId && filter?.head.clientId?.(clientId) && { clientId: filter.options.clientId }),
  };
}

/** The only topic of the finding, or of those that were asked for. */
function topicOf(finding: Finding, scope: Scope): OptionWords[] {
  const { see = [] } = finding;
  if (!TOPIC_APIS.test(see[see.indexOf('--api') + 1] ?? '')) return [];
  const [name, ...others] = statedNames(scope.cluster, finding).of(TOPIC);
  if (name === undefined) return [];
  const asked = scope.filter?.topics ? [name, ...others].filter((each) => scope.hasResource({ type: TOPIC, name: each })) : [];
  const { resource, topic } = scope.filter?.options ?? {};
  if (hasBareIds(scope.cluster) && see.some((word) => word.includes('Produce')))
    return asked.length === 1 || others.length === 0 ? byNameAndId(asked[0] ?? name, scope) : [];
  return filterWords(asked.length > 0 ? { resource, topic } : { topic: others.length === 0 && exactPattern(name) });
}

/** The model may have inferred an id's name, which a filter of exchanges can't. */
const hasBareIds = derived(({ traffic }) => [...traffic.topics()].some(({ isId }) => isId));

function byNameAndId(name: string, { cluster: { topics, traffic } }: Scope): OptionWords[] {
  const id = topics.id(name);
  return id === null || exactPattern(name) !== name ? [] : [['--topic', traffic.isId(id) ? `${name},${id}` : name]];
}

/** From the request of the evidence until clients have had time to recover. An end of the capture needs no option. */
function timeOf({ see = [], first, last, proof }: Finding, scope: Scope): OptionWords[] {
  const { start, end } = scope.cluster.capture;
  const evidence = proof ?? first;
  if (evidence === null || start === null || end === null || isoTime(evidence) === null) return [];
  // A trace also shows what led up to the proof.
  const from = see[0] === 'trace' && first !== null && elapsed(first, evidence) > 0 ? first : evidence;
  const began = millisOf(scope.slowRequests.get(from) ?? from) - QUICK_MILLIS;
  let since = Math.floor(began / QUICK_MILLIS) * QUICK_MILLIS;
  let until = Math.ceil((Math.max(millisOf(last ?? end), millisOf(evidence)) + RECOVERY_MILLIS) / 1000) * 1000;
  const chosen = scope.span;
  if (chosen.start !== null && scope.hasPacket(evidence)) since = Math.max(since, Math.floor(millisOf(chosen.start)));
  if (chosen.end !== null && scope.overlaps(evidence, null)) until = Math.min(until, Math.ceil(millisOf(chosen.end)));
  const text = (millis: number) => {
    const iso = new Date(millis).toISOString().replace(/\.?0{1,3}Z$/, 'Z');
    if (elapsed(start, end) > UNAMBIGUOUS_MILLIS) return iso;
    return iso.slice(iso.indexOf('T') + 1, scope.filter?.options.localTime ? undefined : -1);
  };
  return filterWords({
    since: since > millisOf(start) && text(since),
    until: until > millisOf(start) && until < millisOf(end) && text(until),
  });
}

function millisOf({ seconds, nanos }: PacketTime): number {
  return seconds * 1000 + nanos / 1e6;
}
