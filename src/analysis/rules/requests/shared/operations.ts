import { grouped, indexed, type NonEmpty } from '../../../../printed/grouped.ts';
import { type Message, message, plain, typed } from '../../../../printed/message.ts';
import { topicAt } from '../../../entities/topics.ts';
import { aboutResource, type Finding, sentBy } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import * as see from '../../../findings/see.ts';
import { elapsed, spanOf } from '../../../instants.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { NamedResource } from '../../../model/errors.ts';
import type { Move } from '../../../model/offsets.ts';
import type { Action, Operation, QuotaEntity } from '../../../model/operations.ts';
import { valuesMessage } from '../../configs/shared/config-changes.ts';
import { aclMessage } from './acls.ts';

/** The admin operations, in order of time. */
export const adminOperations = derived((cluster) =>
  cluster.operations.all().flatMap((each): Operation[] => {
    if (each.kind !== 'offsets-set') return [each];
    const moved = cluster.offsets.nonMember(each.origin.client, each.group)?.moved ?? null;
    return isReset(cluster, each.origin, each.group) ? [{ ...each, moved }] : [];
  }),
);

/**
 * Consumers that assign their own partitions, and MirrorMaker, commit as an operator's tool does, but regularly and forward.
 * A tool describes the group first, to make sure that it is empty (`ConsumerGroupCommand.resetOffsets`).
 */
function isReset({ groups, offsets }: Cluster, { client, endpoint }: Origin, group: string): boolean {
  const nonMember = offsets.nonMember(client, group);
  if (nonMember === undefined) return true;
  if (nonMember.isRegular) return groups.hasMembers(group) && !groups.isMember(client, group);
  if (nonMember.hasDescribed || nonMember.moved?.back) return true;
  return groups.hasMembers(group) && groups.membersOf(group).every(({ latest }) => latest.endpoint !== endpoint);
}

/** Offsets also count transaction markers and compacted records: hence "up to". */
function moveMessage({ partitions, from, to, forward, back }: Move): Message {
  return say.joined(
    ', ',
    partitions === 1 ? message` from ${from} to ${to}` : message` in ${partitions} partitions`,
    forward > 0 && message`skipping up to ${say.counted(forward, 'record')}`,
    back > 0 && message`so that it reads up to ${say.counted(back, 'record')} again`,
  );
}

/** What an operation did: `deleted topic "orders"`. */
export function operationMessage(action: Action): Message {
  return actionsMessage([action]);
}

/** For actions that differ only in their topics or groups. */
function actionsMessage(alike: NonEmpty<Action>): Message {
  const [action] = alike;
  const it = say.listed(alike.map(resourceOfAction).map(({ typeName, name }) => say.resource(typeName, name)));
  switch (action.kind) {
    case 'topic-created':
      return message`created ${it}`;
    case 'topic-deleted':
    case 'group-deleted':
      return message`deleted ${it}`;
    case 'records-deleted':
      return message`deleted records of ${it}`;
    case 'unclean-election':
      return message`forced an unclean leader election for ${it}`;
    case 'preferred-election':
      return message`elected the preferred leaders of ${it}`;
    case 'reassigned':
      return message`reassigned partitions of ${it}`;
    case 'reassignment-cancelled':
      return message`cancelled the reassignment of ${it}`;
    case 'partitions-added':
      return message`increased ${it} to ${action.count} partitions, so keys now map to different partitions`;
    case 'offsets-set':
    case 'offsets-deleted': {
      const offsets = message`the offsets of ${it} in topic ${say.listed(action.topics.map(say.topicName))}`;
      return message`${action.kind === 'offsets-set' ? 'reset' : 'deleted'} ${offsets}${action.moved ? moveMessage(action.moved) : ''}`;
    }
    case 'acl-created':
    case 'acl-deleted': {
      const { acl, kind } = action;
      const grant = message`${acl.permission === 'DENY' ? 'denies' : 'allows'} ${say.principal(acl.principal)} ${aclMessage(acl)}`;
      return message`${kind === 'acl-created' ? 'created an' : 'deleted the'} ACL that ${grant}${acl.isPrefixed ? ' (a prefix)' : ''}`;
    }
    case 'quota': {
      const quota = message`the quota ${plain(action.key)} of ${say.listed(action.entity.map(entityMessage))}`;
      return action.value === null
        ? message`removed ${quota}`
        : message`set ${quota} to ${typed('value', `${action.value}`, `${action.value}`)}`;
    }
    default:
      return message`${action.kind === 'credential-set' ? 'set' : 'deleted'} the ${plain(action.mechanism)} password of ${it}`;
  }
}

function entityMessage({ type, name }: QuotaEntity[number]): Message {
  if (name === null) return message`the default ${plain(type)}`;
  return message`${plain(type)} ${typed(type === 'user' ? 'user' : type === 'ip' ? 'host' : 'client', name)}`;
}

export function resourceOfAction(action: Action): NamedResource {
  if ('topic' in action) return { typeName: 'TOPIC', name: action.topic };
  if ('group' in action) return { typeName: 'GROUP', name: action.group };
  if ('user' in action) return { typeName: 'USER', name: action.user };
  return 'acl' in action ? action.acl : { typeName: 'QUOTA', name: action.entity.map(({ name }) => name ?? '').join(' ') };
}

/** The operation before and after each on the same topic's existence, ACL, quota or password. */
export const neighbours = derived((cluster) => {
  const targetOf = (each: Operation) => {
    if (each.kind === 'quota') return [each.entity, each.key];
    if ('user' in each) return [each.user, each.mechanism];
    return 'acl' in each ? each.acl : each.kind === 'topic-created' || each.kind === 'topic-deleted' ? each.topic : null;
  };
  const series = grouped(
    adminOperations(cluster).filter((each) => targetOf(each) !== null),
    targetOf,
  );
  return new Map(series.flatMap((all) => all.map((each, index) => [each, { previous: all[index - 1], next: all[index + 1] }] as const)));
});

/** Whether a client deleted a topic that it had created in the capture itself, as tests do. */
export function isTemporaryTopic(cluster: Cluster, deletion: Operation): boolean {
  const previous = neighbours(cluster).get(deletion)?.previous;
  return previous?.kind === 'topic-created' && previous.origin.client.id === deletion.origin.client.id;
}

/** One finding for what each client did by each API. */
export function operationFindings(cluster: Cluster, operations: readonly Operation[]): Finding[] {
  return grouped(operations, ({ origin }) => [origin.client.serial, origin.apiKey]).map((group) => {
    const [{ origin }] = group;
    const alike = grouped(group, (each) => ({ ...each, origin: null, topic: null, group: null }));
    return {
      message: message`${say.sender(origin)} ${say.listed(alike.map(actionsMessage))}`,
      count: group.length,
      ...spanOf(group.map((each) => each.origin.first)),
      ...sentBy(origin),
      ...aboutResource(resourceOfAction(group[0])),
      see: see.request(origin),
      subjects: group.flatMap((each) => ('topic' in each ? [each, each.origin.first, topicAt(cluster, each.topic, origin.server)] : [])),
    };
  });
}

/** Topics that were deleted and created again: trials only where their configs changed by it. */
export function* replacements(cluster: Cluster, areTrials: boolean): Generator<Finding> {
  const configs = indexed(
    cluster.configs.changes().filter(({ op, effect }) => op === 'CREATE' && effect !== 'none'),
    ({ resource }) => resource.name,
  );
  for (const [deleted, { next: created }] of neighbours(cluster)) {
    if (deleted.kind !== 'topic-deleted' || created?.kind !== 'topic-created' || isTemporaryTopic(cluster, deleted) !== areTrials) continue;
    const changed = (configs.get(deleted.topic) ?? []).filter(({ by }) => by?.first.number === created.origin.first.number);
    if (areTrials && changed.length === 0) continue;
    const [finding] = operationFindings(cluster, [deleted]) as [Finding];
    const who = created.origin.client === deleted.origin.client ? '' : message`${say.sender(created.origin)} `;
    const values = say.listed(changed.map((each) => message`${say.configKey(each.key)} went${valuesMessage(each)}`));
    const after = say.duration(elapsed(deleted.origin.first, created.origin.first));
    yield {
      ...finding,
      message: message`${finding.message ?? ''}, and ${who}created it again ${after} later: its records are gone${changed.length > 0 ? message`, and ${values}` : ''}`,
      see: see.lines('DeleteTopics,CreateTopics'),
    };
  }
}
