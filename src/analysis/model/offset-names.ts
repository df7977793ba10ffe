// Current clients fetch a topic by its id, but most commit offsets by its name. If the capture has no message with both, the offsets
// show which id belongs to which name.

import { getOrCreate, groupBy, maxOf } from '../../base/collections.ts';
import { elapsed } from '../../request/instants.ts';
import type { Client } from '../../request/request-info.ts';
import type { Model } from './model.ts';
import type { GroupOffset } from './offsets.ts';
import { secondsOf } from './series.ts';
import { itemsOf } from './small-index.ts';
import type { Flow } from './traffic.ts';

/** A topic id and a name that may belong together. */
interface Pair {
  readonly id: string;
  readonly name: string;
}

/** What one client did with the topics that lack a name or an id. */
interface Consumer {
  readonly flows: readonly Flow[];
  readonly commits: readonly GroupOffset[];
  readonly subscribed: readonly string[];
}

/** Each of a client's unnamed topics is compared with each of its commits. A client that would take more comparisons is skipped. */
const MAX_COMPARISONS = 10_000;

/**
 * Infers the names of topic ids, and replaces those that were inferred earlier. An id has a name if a client committed, under that name, an
 * offset that it had fetched under that id. Failing that, a client's only unnamed id has its only name without an id, if it subscribed to
 * that name or committed under it after it got records. Either match must be the only one for both the id and the name.
 */
export function inferTopicNames(model: Model): void {
  for (const { topic, isId } of model.traffic.topics()) if (isId) model.topics.forgetInferredName(topic);
  const consumers = consumersOfUnnamedTopics(model);
  const refuted = new Set(consumers.flatMap((consumer) => refutedPairs(model, consumer)).map(keyOf));
  const isPossible = (pair: Pair) => !refuted.has(keyOf(pair));
  const matches = consumers.flatMap((consumer) => matchingPairs(model, consumer)).filter(isPossible);
  const matched = new Set(matches.flatMap(({ id, name }) => [id, name]));
  const isUnmatched = ({ id, name }: Pair) => !matched.has(id) && !matched.has(name);
  const onlyChoices = consumers.flatMap((consumer) => onlyPair(model, consumer)).filter((pair) => isPossible(pair) && isUnmatched(pair));
  for (const { id, name } of unambiguous([...matches, ...onlyChoices])) model.topics.inferred(id, name, 'offsets');
}

function consumersOfUnnamedTopics({ traffic, topics, offsets, groups }: Model): Consumer[] {
  const unnamed = [...traffic.topics()].filter(({ topic, isId }) => isId && topics.name(topic) === topic);
  const flows = unnamed.flatMap((each) => itemsOf(each.flows)).filter(({ role }) => role === 'consumer');
  if (flows.length === 0) return [];
  const lacksId = ({ nameOrId, server }: Pick<GroupOffset, 'nameOrId' | 'server'>) =>
    !offsets.isId(nameOrId) && topics.id(nameOrId, server) === null;
  // In a transaction, a producer commits for the member.
  const commits = groupBy(offsets.all(), ({ member, committer }) => (member?.lastRequest ?? committer)?.client);
  const members = groupBy(groups.members(), ({ lastRequest }) => lastRequest.client);
  const subscribedBy = (client: Client) =>
    (members.get(client) ?? []).flatMap((member) =>
      (groups.participants.of(member)?.topics ?? []).filter((nameOrId) => lacksId({ nameOrId, server: member.lastRequest.server })),
    );
  return Array.from(
    groupBy(flows, ({ request }) => request.client),
    ([client, own]) => ({ flows: own, commits: (commits.get(client) ?? []).filter(lacksId), subscribed: subscribedBy(client) }),
  ).filter((each) => each.flows.length * each.commits.length <= MAX_COMPARISONS);
}

function pairsWhere({ flows, commits }: Consumer, holds: (flow: Flow, commit: GroupOffset) => boolean): Pair[] {
  return flows.flatMap((flow) => commits.flatMap((commit) => (holds(flow, commit) ? { id: flow.nameOrId, name: commit.nameOrId } : [])));
}

function matchingPairs({ fetchedRanges }: Model, consumer: Consumer): Pair[] {
  return pairsWhere(consumer, (flow, { index, committed }) => {
    const range = fetchedRanges.of(flow).find(({ partition }) => partition === index);
    // Offset 0 is the start of any topic.
    return range !== undefined && committed.points().some(({ value }) => value > 0 && value >= range.from && value <= range.to);
  });
}

/** The pairs in which an offset that was committed under the name is beyond the end of the id's log. */
function refutedPairs({ traffic }: Model, consumer: Consumer): Pair[] {
  return pairsWhere(consumer, ({ nameOrId }, { index, committed }) => {
    const ends = traffic.logsOf(nameOrId, index).flatMap(({ highWatermark: { value, seen } }) => (seen ? { value, seen } : []));
    if (ends.length === 0) return false;
    const time = maxOf(ends, ({ seen }) => secondsOf(seen));
    const atThatTime = committed.at(time) ?? committed.first?.value ?? 0;
    return atThatTime - committed.error(time) > maxOf(ends, ({ value }) => value ?? 0);
  });
}

function onlyPair({ fetchedRanges }: Model, { flows, commits, subscribed }: Consumer): Pair[] {
  const [flow, ...otherFlows] = flows;
  const [name, ...otherNames] = new Set([...commits.map(({ nameOrId }) => nameOrId), ...subscribed]);
  if (flow === undefined || name === undefined || otherFlows.length + otherNames.length > 0) return [];
  // librdkafka commits only the offsets that have advanced. So its commits may all be of another topic, which it reads from another broker.
  const hasCommitAfterRecords = fetchedRanges
    .of(flow)
    .some(({ partition, since }) =>
      commits.some(({ index, committer }) => index === partition && elapsed(since, committer?.sentAt ?? null) > 0),
    );
  return subscribed.length > 0 || hasCommitAfterRecords ? [{ id: flow.nameOrId, name }] : [];
}

/** The pairs whose id and name occur in no different pair. */
function unambiguous(pairs: readonly Pair[]): Pair[] {
  const partners = new Map<string, Set<string>>();
  for (const { id, name } of pairs) {
    getOrCreate(partners, id, () => new Set()).add(name);
    getOrCreate(partners, name, () => new Set()).add(id);
  }
  return pairs.filter(({ id, name }) => partners.get(id)?.size === 1 && partners.get(name)?.size === 1);
}

function keyOf({ id, name }: Pair): string {
  return `${id} ${name}`;
}
