// This folder describes each client. It joins what `model/profiles.ts` records (settings, timing, starts) with the client's traffic, group
// memberships and errors (`client-facts.ts`), and writes one sentence on each subject (the `*-lines.ts` files).

import { sumOf } from '../../../base/collections.ts';
import { type ProfileRow, type TopicWrites, traits } from '../../../contract/profile-row.ts';
import { isoEndTime, isoTime } from '../../../contract/time.ts';
import { isAfter, type PacketNames } from '../../../request/instants.ts';
import { literal, type Message, messageText, typed, withMessages } from '../../../wording/message.ts';
import { isJavaClient, profileSettings } from '../../../wording/profile-settings.ts';
import { codecsText } from '../../entities/traffic.ts';
import { sentence } from '../../findings/render.ts';
import type { Model } from '../../model/model.ts';
import { LISTED_VALUES, type Profile } from '../../model/profiles.ts';
import type { Scope } from '../../scope/scope.ts';
import * as say from '../../wording/say.ts';
import { hostText } from '../host-text.ts';
import { type ClientFacts, factsOf, LISTED_TOPICS, type TopicUse } from './client-facts.ts';
import type { Line } from './line.ts';
import { progressLines } from './progress-lines.ts';
import { timeLines, timingOf } from './time-lines.ts';
import { workLines } from './work-lines.ts';

/**
 * The profiles of the clients that a filter matched, the one with the most requests first. Of those without an unusual trait, only the
 * first `mostOrdinary` get a row.
 */
export function* profileRows({ model, filter, matches }: Scope, packets: PacketNames, mostOrdinary: number): Generator<ProfileRow> {
  const chosen = [...model.profiles.all()]
    .filter(({ client }) => filter === null || matches.clients.has(client))
    .map((profile) => ({ profile, requests: sumOf(profile.requests.values(), (count) => count) }));
  let ordinary = 0;
  for (const { profile } of chosen.sort((one, other) => other.requests - one.requests)) {
    const facts = factsOf(model, profile);
    const lines = linesOf(model, facts);
    if (lines.some((line) => line.traits.length > 0) || ordinary++ < mostOrdinary) yield rowOf(facts, lines, packets);
  }
}

export function profileRow(model: Model, profile: Profile, packets: PacketNames): ProfileRow {
  const facts = factsOf(model, profile);
  return rowOf(facts, linesOf(model, facts), packets);
}

function linesOf(model: Model, facts: ClientFacts): Line[] {
  return [...workLines(model, facts), ...timeLines(model, facts.profile), ...progressLines(model, facts)];
}

function rowOf(facts: ClientFacts, found: readonly Line[], packets: PacketNames): ProfileRow {
  const { profile, writes, reads, stages } = facts;
  const { client, lifeCycle, principals, software, timeBreakdowns } = profile;
  const lines = found.map(({ text, brief, traits }) => ({
    text: sentence(text),
    brief: brief?.length ? sentence(brief) : (brief ?? null),
    isUnusual: traits.length > 0,
  }));
  const text = say.joined(' ', ...lines.map((each) => each.text));
  const { end, lastRequest } = lifeCycle;
  const row: ProfileRow = {
    type: 'profile',
    clientId: client.id,
    client: hostText(client.host),
    principal: principals[0] ?? null,
    software: software.length === 0 ? null : software,
    configs: configsOf(facts),
    writes: writes.slice(0, LISTED_TOPICS).map(volumeOf),
    reads: reads.slice(0, LISTED_TOPICS).map((read) => ({
      ...volumeOf(read),
      recordsAgain: read.recordsAgain,
      group: read.group,
      commits: read.commits && read.commits.sent - read.commits.refused,
    })),
    timing: Array.from(timeBreakdowns, ([apiKey, breakdown]) => timingOf(apiKey, breakdown)),
    stages,
    starts: lifeCycle.starts,
    endedBy: end?.by ?? null,
    ...packets.ref(lifeCycle.firstRequest.sentAt),
    firstTime: isoTime(lifeCycle.firstRequest.sentAt),
    lastTime: isoEndTime(
      lifeCycle.firstRequest.sentAt,
      end !== null && isAfter(end.at, lastRequest.answeredAt) ? end.at : lastRequest.answeredAt,
    ),
    unusual: traits.filter((trait) => found.some((each) => each.traits.includes(trait))),
    text: messageText(text),
    lines: lines.map(({ text, brief, isUnusual }) => withMessages({ text: messageText(text), isUnusual }, { text, brief })),
  };
  return withMessages(row, { text });
}

function volumeOf({ flow: { topic, records, batches, codecs, uncounted } }: TopicUse): TopicWrites {
  return {
    topic: topic.name,
    records: records === 0 && uncounted > 0 ? null : records,
    compression: codecsText(codecs),
    recordsPerBatch: batches === 0 ? null : Number((records / batches).toFixed(1)),
  };
}

function configsOf(facts: ClientFacts): ProfileRow['configs'] {
  const settings = [...facts.profile.settings, ...compressionOf(facts)].sort(([one], [other]) => (one < other ? -1 : 1));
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
function compressionOf({ writes, profile }: ClientFacts): [string, string[]][] {
  const used = codecsText(writes.reduce((bits, { flow }) => bits | flow.codecs, 0))?.split(',') ?? [];
  const isJava = profile.software.length > 0 && profile.software.every(isJavaClient);
  const codecs = used.filter((codec) => codec !== 'none' || isJava);
  return codecs.length === 0 ? [] : [['compression.type', codecs]];
}

function valuesText(key: string, values: readonly (string | number)[]): Message {
  const numbers = values.filter((value) => typeof value === 'number');
  if (numbers.length === LISTED_VALUES) return literal(`${Math.min(...numbers)} to ${Math.max(...numbers)}`);
  if (numbers.length > 0) return literal(numbers.join(' or '));
  const texts = values.map(String);
  const { standardValues, kind = 'text' } = profileSettings.get(key) ?? {};
  return say.joined(' or ', ...texts.map((text) => (standardValues?.test(text) ? literal(text) : typed(kind, text, text))));
}
