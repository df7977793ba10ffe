import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { groupOfMember } from '../../../entities/groups/memberships.ts';
import type { Removal } from '../../../inference/groups/removals.ts';
import { timeoutSourceOf } from '../../../inference/groups/timeouts.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { clientSetting, commonLibrary } from '../../../wording/client-settings.ts';
import { lastGroupValue, longestDurationClause } from '../../../wording/configs/group-changes.ts';

// What to do about members that were removed because a gap between their heartbeats exceeded the session timeout.

/** The reason for a gap remains to be found after the member has recovered. */
export function sessionAdvice(model: Model, clients: readonly Client[], longestRemoval: Removal): { action: Message; followUp: Message } {
  const followUp = heartbeatAdvice(model, clients);
  return { action: message`${followUp}. If the gap is unavoidable, ${longerSessionAdvice(model, clients, longestRemoval)}`, followUp };
}

/** KafkaJS sends no heartbeats while a handler runs, and aiokafka sends them from the event loop. Others send them in the background. */
function heartbeatAdvice(model: Model, clients: readonly Client[]): Message {
  const who = say.clientsInBrief(clients);
  switch (commonLibrary(model, clients)) {
    case 'KafkaJS':
      return message`call heartbeat() during slow work in the handler of ${who}, since KafkaJS sends none meanwhile`;
    case 'aiokafka':
      return message`look for a call that blocks the event loop of ${who}, and move it to a thread`;
    case null:
      return message`look in ${who} for a slow handler or a pause that keeps it from sending heartbeats`;
    default:
      return message`look for a pause of ${who} at that time, such as a garbage collection or a frozen container`;
  }
}

/**
 * Only members of the classic protocol choose their own session timeout. With newer protocols it is a group config, and a client with
 * group.protocol=consumer refuses to start if session.timeout.ms is set (`ConsumerConfig`).
 */
function longerSessionAdvice(model: Model, clients: readonly Client[], { member, millis }: Removal): Message {
  // If the member's own protocol is unknown, assume that of another member of its group whose join was captured.
  const protocol = member.protocol ?? timeoutSourceOf(model, member)?.protocol ?? 'classic';
  const gap = message`the longest gap (${say.duration(millis)})`;
  if (protocol === 'classic') return message`raise ${clientSetting(model, clients, 'session.timeout.ms')} above ${gap}`;

  const key = `${protocol}.session.timeout.ms` as const;
  const group = groupOfMember(model, member);
  const lastMillis = Number(lastGroupValue(model, group, key, member.lastRequest.server));
  if (lastMillis > millis)
    return message`keep the group config ${key} at its last value, ${say.duration(lastMillis)}, which is above ${gap}`;

  return message`raise the group config ${key} above ${gap}${longestDurationClause(group, key, millis)}. Brokers limit it to group.${protocol}.max.session.timeout.ms (60 s by default)`;
}
