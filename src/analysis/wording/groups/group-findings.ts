import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { CountedSpan, Membership } from '../../entities/groups/memberships.ts';
import type { Evidence } from '../../findings/evidence.ts';
import { type Finding, resourceFields } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientSetting, lacksSetting } from '../client-settings.ts';

/**
 * The fields of a finding that name a group and its coordinator. The evidence is the group's trace. Pass `since` to make the trace
 * start before the finding does, so that it includes the cause.
 */
export function groupFields(
  { group, lastRequest }: Membership,
  since?: Evidence['since'],
): Pick<Finding, 'server' | 'resourceTypeName' | 'resourceName'> & { readonly evidence: Evidence } {
  return { server: lastRequest.server, ...resourceFields(group), evidence: { view: 'trace', resource: group, since } };
}

/** `group "billing" rebalanced 3 times in 2 min` */
export function rebalanced(group: Group, { count, first, last }: CountedSpan): Message {
  return message`${say.group(group)} rebalanced ${say.times(count)} in ${say.duration(elapsed(first, last))}`;
}

/** Advice for consumers that take too long between two polls. */
export function pollSoonerAdvice(model: Model, clients: readonly Client[]): Message {
  const who = say.clientsInBrief(clients);
  return lacksSetting(model, clients, 'max.poll.records')
    ? message`make ${who} process fewer records between polls, or process them faster`
    : message`in ${who}, lower ${clientSetting(model, clients, 'max.poll.records')} or speed up the handler`;
}
