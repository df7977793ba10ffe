// This folder describes each client. It joins what `model/clients/profiles.ts` records (settings, timing, starts) with the client's
// traffic, group memberships and errors (`client-facts.ts`), and writes one sentence on each subject (the `*-lines.ts` files).

import { sumOf } from '../../../../base/collections.ts';
import { type ProfileRow, type TopicWrites, traits } from '../../../../contract/profile-row.ts';
import { isoEndTime, isoTime } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isAfter, type PacketNames } from '../../../../request/instants.ts';
import { type Message, messageText, withMessages } from '../../../../wording/message.ts';
import { codecsText } from '../../../entities/traffic.ts';
import { sentence } from '../../../findings/sentences.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { hostText } from '../tables/host-text.ts';
import { configsOf } from './client-configs.ts';
import { type ClientFacts, factsOf } from './client-facts.ts';
import type { ProfileLine } from './line.ts';
import { progressLines } from './progress-lines.ts';
import { timingOf } from './request-cycle.ts';
import { timeLines } from './time-lines.ts';
import { LISTED_TOPICS, type TopicUse } from './topic-uses.ts';
import { workLines } from './work-lines.ts';

/**
 * The profiles of the clients that a filter matched, the one with the most requests first. Of those without an unusual trait, only the
 * first `maxOrdinary` get a row.
 */
export function* profileRows({ model, filter, matches }: Scope, packets: PacketNames, maxOrdinary: number): Generator<ProfileRow> {
  const rankedProfiles = [...model.profiles.all()]
    .filter(({ client }) => filter === null || matches.clients.has(client))
    .map((profile) => ({ profile, requestCount: sumOf(profile.requests.values(), (count) => count) }))
    .sort((one, other) => other.requestCount - one.requestCount);

  let ordinaryCount = 0;
  for (const { profile } of rankedProfiles) {
    const facts = factsOf(model, profile);
    const lines = linesOf(model, facts);

    const isOrdinary = lines.every((line) => line.traits.length === 0);
    if (isOrdinary) {
      if (ordinaryCount >= maxOrdinary) continue;
      ordinaryCount++;
    }
    yield rowOf(facts, lines, packets);
  }
}

export function profileRow(model: Model, profile: Profile, packets: PacketNames): ProfileRow {
  const facts = factsOf(model, profile);
  return rowOf(facts, linesOf(model, facts), packets);
}

function linesOf(model: Model, facts: ClientFacts): ProfileLine[] {
  return [...workLines(model, facts), ...timeLines(model, facts.profile), ...progressLines(model, facts)];
}

function rowOf(facts: ClientFacts, lines: readonly ProfileLine[], packets: PacketNames): ProfileRow {
  const { profile, writes, reads, stages } = facts;
  const { client, lifeCycle, principals, software, timeBreakdowns } = profile;
  const startedAt = lifeCycle.firstRequest.sentAt;
  const sentences = lines.map(asSentence);
  const paragraph = say.joined(' ', ...sentences.map(({ text }) => text));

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
    endedBy: lifeCycle.end?.by ?? null,
    ...packets.ref(startedAt),
    firstTime: isoTime(startedAt),
    lastTime: isoEndTime(startedAt, lastSeenAt(profile)),
    unusual: traits.filter((trait) => lines.some((line) => line.traits.includes(trait))),
    text: messageText(paragraph),
    lines: sentences.map(({ text, brief, isUnusual }) => withMessages({ text: messageText(text), isUnusual }, { text, brief })),
  };
  return withMessages(row, { text: paragraph });
}

/** Punctuates a line and its short form. An empty short form stays empty, since it means that a page omits the line. */
function asSentence(line: ProfileLine): { text: Message; brief: Message | null; isUnusual: boolean } {
  const { text, brief = null } = 'words' in line ? line.words() : line;
  return {
    text: sentence(text),
    brief: brief !== null && brief.length > 0 ? sentence(brief) : brief,
    isUnusual: line.traits.length > 0,
  };
}

/** The client's last response or the close of its last connection, whichever is later. */
function lastSeenAt({ lifeCycle: { end, lastRequest } }: Profile): PacketPosition {
  return end !== null && isAfter(end.at, lastRequest.answeredAt) ? end.at : lastRequest.answeredAt;
}

function volumeOf({ clientTraffic: { topic, records, batches, codecs, uncounted } }: TopicUse): TopicWrites {
  return {
    topic: topic.name,
    // `uncounted` is how often batches were truncated or malformed. If no others were seen, the number of records is unknown.
    records: records === 0 && uncounted > 0 ? null : records,
    compression: codecsText(codecs),
    recordsPerBatch: batches === 0 ? null : Number((records / batches).toFixed(1)),
  };
}
