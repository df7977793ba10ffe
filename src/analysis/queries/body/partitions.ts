import { sumOf } from '../../../base/collections.ts';
import type { Clause } from '../../../contract/block-rows.ts';
import { spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { type Flow, logsOf, type Topic } from '../../entities/topics.ts';
import { range } from '../../findings/wording/range.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import * as say from '../../wording/say.ts';
import { partitionsText } from '../shared/figures.ts';
import { lookup, offsetsAbout } from '../shared/lookups.ts';
import { growthOf, partitionsOf, writtenCounter } from '../shared/partition-counts.ts';
import { type Quantity, quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { type Clauses, clause, hidesRequests } from './clauses.ts';

/** Up to this many partitions, the records of each are listed. */
const MAX_LISTED_PARTITIONS = 4;

/** A topic's partitions and replicas, and how the written records are spread over them. `flows` are those of the topic. */
export function partitionClauses(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Clauses {
  return [...replicaClauses(facts, topic), ...writtenClauses(facts, topic, flows)];
}

function replicaClauses(facts: ScopeFacts, topic: Topic): Clauses {
  const partitions = partitionsOf(facts, topic);
  if (partitions.length === 0) return [];
  const states = partitions.flatMap((partition) => {
    const { replicas, isr } = facts.leaders.members(partition);
    return replicas === null ? [] : { partition, replicas: replicas.length, inSync: isr?.length ?? replicas.length };
  });
  const short = states.filter(({ inSync, replicas }) => inSync < replicas);
  const counts = (all: typeof states, member: 'replicas' | 'inSync') =>
    range(
      all.map((each) => each[member]),
      say.number,
    );
  const where = partitionsText(short.map(({ partition }) => partition.index));
  const times = short.flatMap(({ partition }) => facts.leaders.stateSeenAt(partition) ?? []);
  const seen = times.length > 0 && spanOf(times);
  const noun = states.every(({ replicas }) => replicas === 1) ? 'replica' : 'replicas';
  return [
    clause(
      say.joined(', ', say.pluralize(partitions.length, 'partition'), states.length > 0 && message`${counts(states, 'replicas')} ${noun}`),
    ),
    seen && clause(message`only ${counts(short, 'inSync')} in sync in ${where} as of ${facts.when(seen.first, seen.last)}`, true),
  ];
}

export const logsOfTopics = lookup(
  ({ model, scope }) => [...logsOf(model, scope.filteredCounts.volumes.traffic).values()],
  ({ topic }) => [topic],
);

function writtenClauses(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Clauses {
  if (!flows.some(({ role }) => role === 'producer')) return [noWriteClause(facts, topic, flows)];
  const logs = logsOfTopics(facts, [topic]).sort((one, other) => one.index - other.index);
  const unconfirmed = logs.flatMap(({ index, recordsUnconfirmed: value }) => (value ? { index, value } : []));
  if (!logs.some(({ recordsProduced }) => recordsProduced)) {
    const verb = unconfirmed.length === 1 ? 'was sent' : 'were sent';
    return [unconfirmed.length > 0 && clause(message`${listedText(facts, unconfirmed, literal(verb))}, none confirmed`)];
  }
  const writtenTo = writtenCounter(facts, topic, flows);
  const counts = logs.flatMap(({ index, partition, recordsProduced, bytesConsumed }) => {
    // A partition that was only fetched got no record if its log did not grow.
    const isIdle = recordsProduced === null && bytesConsumed !== null && growthOf(facts, partition) === 0 && !hidesRequests(facts);
    const written = isIdle ? { value: 0 } : writtenTo(partition);
    return written === null ? [] : { index, ...written };
  });
  return [
    clause(spreadText(facts, counts)),
    unconfirmed.length > 0 && clause(message`${say.number(sumOf(unconfirmed, ({ value }) => value))} more unconfirmed`),
  ];
}

/** "No write seen" above the lines of readers would seem to contradict them. */
function noWriteClause(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): Clause | null {
  if (hidesRequests(facts) || blindSpotOf(facts.model, 'writes', { topics: [topic] }) !== null) return null;
  if (logsOfTopics(facts, [topic]).some(({ partition }) => growthOf(facts, partition) > 0))
    return clause(literal('its writers are outside the capture'));
  const isRead = flows.some(({ role }) => role === 'consumer') || offsetsAbout(facts, [topic]).length > 0;
  return isRead ? null : clause(literal('no write seen'));
}

/** A number of records in one partition. */
interface PartitionCount extends Quantity {
  readonly index: number;
}

/** `partition 0 got 320 records, partition 5 none` if one partition stands out, and otherwise the {@link listedText}. */
function spreadText(facts: ScopeFacts, counts: readonly PartitionCount[]): Message {
  const got = literal('got');
  const busiest = counts.reduce((one, other) => (other.value > one.value ? other : one));
  const others = counts.filter((each) => each !== busiest);
  const rest = { value: sumOf(others, ({ value }) => value), bound: others.find(({ bound }) => bound)?.bound };
  const inBusiest = listedText(facts, [busiest], got);
  if (others.length > 0 && rest.value === 0) return message`${inBusiest}, ${partitionsText(others.map(({ index }) => index))} none`;
  if (counts.length > MAX_LISTED_PARTITIONS && busiest.value > rest.value)
    return message`${inBusiest}, the other ${say.number(others.length)} together ${quantityText(facts, rest) ?? ''}`;
  return listedText(facts, counts, got);
}

/** `partitions 0 to 2 got 49, ≥ 37 and 58 records`, `12 partitions got 3 to 45 records each` */
function listedText(facts: ScopeFacts, counts: readonly PartitionCount[], verb: Message): Message {
  const start = message`${partitionsText(counts.map(({ index }) => index))} ${verb}`;
  const values = counts.map(({ value }) => value);
  if (counts.length > MAX_LISTED_PARTITIONS)
    return message`${start} ${counts.some(({ bound }) => bound) ? '≥ ' : ''}${range(values, say.number)} records each`;
  const texts = counts.map((each) => quantityText(facts, each));
  const listed = say.joined(' and ', texts.length > 1 && say.joined(', ', ...texts.slice(0, -1)), texts.at(-1));
  return message`${start} ${listed} ${say.plural(
    sumOf(values, (value) => value),
    'record',
  )}`;
}
