import { unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { isRemovedAt, removalOf } from '../../../inference/groups/removals.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { MemberActivity } from '../../../model/details/member-activity.ts';
import type { Member } from '../../../model/groups/members.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { type LastFetch, lastFetchOf } from './last-fetch.ts';
import { joinedText, memberNames } from './member-cells.ts';

/** Heartbeats should be at most a third of the session timeout apart (`ConsumerConfig`), so a gap of half of it is more than jitter. */
const NOTABLE_SHARE_OF_SESSION = 0.5;
/** Ranks a present member above one that is gone, even if it has not been idle at all. */
const PRESENT_WEIGHT = 1;
const NONE = literal('none seen');
const SHARED_FETCH = literal('a Fetch names no member, so "≤" marks the last Fetch of all members with that client id and host');

/** A member's last requests. Null is a request that the capture doesn't show. */
interface Row {
  readonly member: Member;
  readonly heartbeat: PacketPosition | null;
  readonly fetch: LastFetch | null;
  readonly commit: MemberActivity['commit'];
  /** Its longest gap between heartbeats; null if that is too short to matter. */
  readonly heartbeatGap: Message | null;
}

/** When each member last sent a heartbeat, a Fetch and a commit. A consumer that hangs sends only heartbeats. */
export function memberActivitySection(facts: ScopeFacts, group: Group): Section {
  const members = facts.membersOf(group);
  const rows = members.map((member) => rowOf(facts, member));
  const columns = [...memberColumns(facts, members), ...requestColumns(facts, members)];

  return table(facts, 'Last requests of the members', rows, columns, {
    weightOf: (row) => weightOf(facts, row),
    footnotes: [
      ...rows.map((row) => stoppedFetchingSentence(facts, row)),
      ...rows.map((row) => expiredSessionSentence(facts, row)),
      rows.some(({ fetch }) => fetch?.isShared) && SHARED_FETCH,
    ],
  });
}

function rowOf(facts: ScopeFacts, member: Member): Row {
  const { heartbeat = null, commit = null } = facts.details.activities.get(member) ?? {};
  return { member, heartbeat, commit, fetch: lastFetchOf(facts, member), heartbeatGap: heartbeatGapText(facts, member) };
}

/** The client id, and whatever else it takes to tell the members apart. */
function memberColumns(facts: ScopeFacts, members: readonly Member[]): (Column<Row> | false)[] {
  const nameOf = memberNames(facts, members);
  const hostOf = (member: Member) => member.lastRequest.client.host;
  const hasHostInName = (member: Member) => messageText(nameOf(member)).includes(hostOf(member));

  const needsHost = unique(members, hostOf).length > 1 && !members.every(hasHostInName);
  const hasRejoins = unique(members, ({ lastRequest }) => lastRequest.client).length < members.length;

  return [
    { heading: 'client', of: ({ member }) => nameOf(member), titleNoteIfAllEqual: prefixedWith('client') },
    needsHost && { heading: 'host', of: ({ member }) => say.host(hostOf(member)), omitIfNarrow: true },
    hasRejoins && { heading: 'joined', of: ({ member }) => joinedText(facts, member) },
  ];
}

function requestColumns(facts: ScopeFacts, members: readonly Member[]): (Column<Row> | false)[] {
  const requestCell = (at: PacketPosition, isRefused: boolean) => message`${facts.timeText(at)}${isRefused ? ' (refused)' : ''}`;
  const fetchCell = ({ at, isShared }: LastFetch) => message`${isShared ? '≤ ' : ''}${facts.timeText(at)}`;
  // A share consumer acknowledges its records, and commits no offsets.
  const mayCommit = members.some(({ protocol }) => protocol !== 'share');

  return [
    { heading: 'heartbeat', of: ({ member, heartbeat }) => (heartbeat ? requestCell(heartbeat, isRemovedAt(member, heartbeat)) : NONE) },
    { heading: 'fetch', of: ({ fetch }) => (fetch ? fetchCell(fetch) : NONE) },
    mayCommit && { heading: 'commit', of: ({ commit }) => (commit ? requestCell(commit.at, commit.isRefused) : NONE) },
    { heading: 'longest heartbeat gap', of: ({ heartbeatGap }) => heartbeatGap },
  ];
}

/** Members with a long heartbeat gap come first, then the present ones that have been idle longest, and then those that are gone. */
function weightOf(facts: ScopeFacts, { member, fetch, commit, heartbeatGap }: Row): number {
  const gapWeight = heartbeatGap ? ABNORMAL_WEIGHT : 0;
  if (facts.absenceOf(member)) return gapWeight;

  // A request that was never seen counts from the start of the time window. `elapsed` is NaN for packets without a time, which counts as 0.
  const idleMillisSince = (at: PacketPosition | undefined) => elapsed(at ?? facts.scope.span.start, facts.end) || 0;
  return gapWeight + PRESENT_WEIGHT + idleMillisSince(fetch?.at) + idleMillisSince(commit?.at);
}

/** For a present member whose heartbeats went on long after its last Fetch. A member without partitions has nothing to fetch. */
function stoppedFetchingSentence(facts: ScopeFacts, { member, heartbeat, fetch }: Row): Message | null {
  if (fetch === null || member.assignment?.partitions === 0) return null;

  const millis = elapsed(fetch.at, heartbeat);
  const hasStopped = millis >= MIN_STALL_SECONDS * 1000 && !facts.absenceOf(member);
  if (!hasStopped) return null;

  const client = say.client(member.lastRequest.client);
  return message`the heartbeats of ${client} went on for ${say.duration(millis)} after its last Fetch in the capture`;
}

/** If a member was removed even before its captured heartbeat gap, a similar, earlier gap probably ended its session. */
function expiredSessionSentence(facts: ScopeFacts, { member, heartbeatGap }: Row): Message | null {
  if (heartbeatGap === null || !removalOf(facts.model, member)?.wasAlreadyRemoved) return null;
  return message`gaps this long make a session expire, which is probably why ${say.client(member.lastRequest.client)} had been removed`;
}

/** The member's longest gap, as in `36 s (13:29:05 to 13:29:41)`. Null for a short gap, unless the coordinator removed the member. */
function heartbeatGapText(facts: ScopeFacts, member: Member): Message | null {
  const gap = facts.details.activities.get(member)?.silence;
  if (!gap) return null;

  const { first, last, heartbeat } = gap;
  const gapMillis = elapsed(first, last);
  const isShort = gapMillis < NOTABLE_SHARE_OF_SESSION * member.assumedSessionTimeoutMillis;
  if (isShort && member.end?.how !== 'removed') return null;

  // If the capture may have missed heartbeats in that time, the true gap may be shorter.
  const bound = wouldShowTraffic(facts.model, heartbeat, first, last) ? undefined : 'upper';
  return say.joined(' ', quantityText(facts, { value: gapMillis, bound }, say.duration), message`(${facts.timeText(first, last)})`);
}
