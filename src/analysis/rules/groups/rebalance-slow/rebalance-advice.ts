import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { RebalanceWait } from '../../../inference/groups/rebalance-waits.ts';
import { isStreamsClient } from '../../../inference/groups/streams.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { clientSetting } from '../../../wording/client-settings.ts';
import { ROLLING_RESTART } from '../../../wording/connections/connection-advice.ts';
import { pollSoonerAdvice } from '../../../wording/groups/group-findings.ts';
import { INITIAL_DELAY_KEY, mayBeInitialDelay } from './initial-delay.ts';

// What to do about a slow rebalance.

export function waitAdvice(model: Model, wait: RebalanceWait): Message {
  const { reason, awaitedMembers, rebalance } = wait;
  const clients = awaitedMembers.map(({ lastRequest }) => lastRequest.client);
  const coordinator = say.listener(model, rebalance.server, 'short');
  const readLog = message`look for ${say.group(rebalance.group)} in the log of its coordinator, ${coordinator}, to see what it waited for`;

  switch (reason) {
    case 'leader-never-synced':
    case 'leader-slow':
      return message`look in the log or a thread dump of ${say.clientsInBrief(clients)} for what delays its assignor`;
    case 'member-disconnected':
    case 'member-silent':
    case 'gone-without-leave':
    case 'static-member-gone':
      return goneMemberAdvice(model, wait, clients);
    case 'revoked-late':
    case 'rejoined-late':
    case 'alive-without-rejoin':
      return message`${pollSoonerAdvice(model, clients)}. A member takes part in a rebalance only at its next poll`;
    case 'only-new-members':
      return mayBeInitialDelay(model, wait)
        ? message`if ${say.configKey(INITIAL_DELAY_KEY)} is higher than new groups need, lower it, and ${ROLLING_RESTART}`
        : readLog;
    default:
      return readLog;
  }
}

function goneMemberAdvice(model: Model, { awaitedMembers, rebalance }: RebalanceWait, clients: readonly Client[]): Message {
  const who = say.clientsInBrief(clients);
  const timeout = rebalance.isClassic ? clientSetting(model, clients, 'session.timeout.ms') : 'session timeout of the group';
  const tradeOff = message`A lower ${timeout} shortens such a wait, but also removes members that only pause`;

  // A static member stays in its group when it is closed (KIP-345).
  if (awaitedMembers.some(({ instanceId }) => instanceId))
    return message`after a stop, restart ${who} promptly with the same group.instance.id. ${tradeOff}`;

  if (clients.some(isStreamsClient)) {
    if (!rebalance.isClassic) return message`find out why ${who} stopped. ${tradeOff}`;
    return message`by design, Kafka Streams sends no LeaveGroup when it is closed. To restart without this wait, give each instance its own stable group.instance.id. ${tradeOff}`;
  }
  return message`find out why ${who} stopped, and make it leave the group at shutdown by closing its consumer. ${tradeOff}`;
}
