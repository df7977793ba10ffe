import { groupBy, unique } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { isRemovedAt, removalOf } from '../../inference/groups/removals.ts';
import type { Member } from '../../model/members.ts';
import { memoized } from '../../model/model.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import * as say from '../../wording/say.ts';
import { absenceOf } from '../shared/member-states.ts';
import { quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, table } from '../shared/table.ts';
import { joinedText, memberNames } from './group-sections.ts';

/** Heartbeats should be at most a third of the session timeout apart (`ConsumerConfig`), so half of it is no jitter. */
const NOTABLE_SHARE_OF_SESSION = 0.5;
const NONE = literal('none seen');

/** When each member last sent a heartbeat, a Fetch and a commit. A consumer that hangs still sends heartbeats, but neither of the others. */
export function memberActivitySection(facts: ScopeFacts, group: Group): Section {
  const members = facts.membersOf(group);
  const nameOf = memberNames(facts, members);
  const rows = members.map((member) => {
    const { heartbeat = null, commit = null } = facts.details.activities.get(member) ?? {};
    return { member, heartbeat, commit, fetch: lastFetchOf(facts, member), silence: silenceText(facts, member) };
  });
  const hosts = unique(members, ({ lastRequest }) => lastRequest.client.host);
  const hasHostInName = (member: Member) => messageText(nameOf(member)).includes(member.lastRequest.client.host);
  const hasRejoins = unique(members, ({ lastRequest }) => lastRequest.client).length < members.length;
  const millisSince = (at: PacketPosition | null | undefined) => elapsed(at ?? facts.scope.span.start, facts.end) || 0;
  const lastRequestText = (at: PacketPosition | null | undefined, isRefused = false) =>
    at ? message`${facts.when(at)}${isRefused ? ' (refused)' : ''}` : NONE;
  return table(
    facts,
    'Last requests of the members',
    rows,
    [
      { heading: 'client', of: ({ member }) => nameOf(member), ifSame: after('client') },
      hosts.length > 1 &&
        !members.every(hasHostInName) && { heading: 'host', of: ({ member }) => say.host(member.lastRequest.client.host), isExtra: true },
      hasRejoins && { heading: 'joined', of: ({ member }) => joinedText(facts, member) },
      { heading: 'heartbeat', of: ({ member, heartbeat }) => lastRequestText(heartbeat, !!heartbeat && isRemovedAt(member, heartbeat)) },
      { heading: 'fetch', of: ({ fetch }) => (fetch ? message`${fetch.isShared ? '≤ ' : ''}${facts.when(fetch.at)}` : NONE) },
      // A share consumer acknowledges its records, and commits no offsets.
      members.some(({ protocol }) => protocol !== 'share') && {
        heading: 'commit',
        of: ({ commit }) => lastRequestText(commit?.at, commit?.isRefused),
      },
      { heading: 'longest heartbeat gap', of: ({ silence }) => silence },
    ],
    {
      weightOf: ({ member, fetch, commit, silence }) =>
        (silence ? ABNORMAL : 0) + (absenceOf(facts, member) ? 0 : 1 + millisSince(fetch?.at) + millisSince(commit?.at)),
      facts: [
        ...rows.map(({ member, heartbeat, fetch }) => {
          const millis = elapsed(fetch?.at ?? null, heartbeat);
          const hasStopped = millis >= MIN_STALL_SECONDS * 1000 && member.assignment?.partitions !== 0 && !absenceOf(facts, member);
          return (
            hasStopped &&
            message`the heartbeats of ${say.client(member.lastRequest.client)} went on for ${say.duration(millis)} after its last Fetch in the capture`
          );
        }),
        ...rows.map(
          ({ member, silence }) =>
            silence &&
            removalOf(facts.model, member)?.wasAlreadyRemoved &&
            message`gaps this long make a session expire, which is probably why ${say.client(member.lastRequest.client)} had been removed`,
        ),
        rows.some(({ fetch }) => fetch?.isShared) &&
          literal('a Fetch names no member, so "≤" marks the last Fetch of all members with that client id and host'),
      ],
    },
  );
}

/** The member that took each member's place in its client. A client that has several members at once has no entries. */
const successors = memoized((model) => {
  const next = new Map<Member, Member | undefined>();
  for (const all of groupBy(model.groups.members(), ({ lastRequest }) => lastRequest.client).values()) {
    const isSequence = all.every(({ request }, at) => !isAfter(all[at - 1]?.lastRequest.sentAt ?? request.sentAt, request.sentAt));
    if (isSequence) for (const [at, member] of all.entries()) next.set(member, all[at + 1]);
  }
  return next;
});

/** The last Fetch of a member's client, from the member's join to the client's next join. */
function lastFetchOf({ model, details }: ScopeFacts, member: Member): { readonly at: PacketPosition; readonly isShared: boolean } | null {
  const successor = successors(model).get(member);
  const next = successor && details.activities.get(successor);
  const at = next ? next.fetchBefore : details.lastFetches.get(member.lastRequest.client);
  return !at || (member.isNew && isAfter(member.request.sentAt, at)) ? null : { at, isShared: !successors(model).has(member) };
}

/** `36 s (13:29:05 to 13:29:41)`; null if the silence is too short to matter. */
function silenceText(facts: ScopeFacts, member: Member): Message | null {
  const silence = facts.details.activities.get(member)?.silence;
  if (!silence) return null;
  const { first, last, heartbeat } = silence;
  const value = elapsed(first, last);
  if (value < NOTABLE_SHARE_OF_SESSION * member.sessionTimeoutMillis && member.end?.how !== 'removed') return null;
  const bound = wouldShow(facts.model, heartbeat, first, last) ? undefined : 'upper';
  return say.joined(' ', quantityText(facts, { value, bound }, say.duration), message`(${facts.when(first, last)})`);
}
