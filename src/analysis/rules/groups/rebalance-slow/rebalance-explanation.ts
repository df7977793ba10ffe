import { groupByFields } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Finding } from '../../../findings/rule.ts';
import { FIRST_GENERATION } from '../../../inference/groups/join-phase.ts';
import type { RebalanceWait } from '../../../inference/groups/rebalance-waits.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { memberName } from '../../../wording/groups/member-name.ts';
import { INITIAL_DELAY_KEY, mayBeInitialDelay } from './initial-delay.ts';

// Words for the reason why a rebalance was slow.

/**
 * The title and text for each reason. `waited` is the start of a sentence, such as `group "a" waited 20 s in a rebalance`, which most cases
 * complete: `group "a" waited 20 s in a rebalance for its leader`.
 */
export function explainWait(model: Model, wait: RebalanceWait, waited: Message): Pick<Finding, 'title' | 'text' | 'probableCause'> {
  const { rebalance, reason, awaitedMembers, millis, partitions = [] } = wait;
  const who = say.list(awaitedMembers.map((member) => memberName(model, member)));
  const they = awaitedMembers.length === 1 ? 'that member' : 'those members';
  const forLeader = message`${waited} for its leader`;
  const forCoordinator = message`${waited} for its coordinator`;

  switch (reason) {
    case 'leader-never-synced':
      return { title: forLeader, text: [message`${forLeader}, ${who}`, message`the leader never sent SyncGroup`] };
    case 'leader-slow':
      return { title: forLeader, text: [message`${forLeader}, ${who}, to send the assignment`] };
    case 'sync-unanswered':
    case 'sync-answered-late': {
      const response = reason === 'sync-unanswered' ? 'no response in' : 'the response only after';
      const sync = message`the leader, ${who}, sent SyncGroup with the assignment, and got ${response} that time`;
      return { title: forCoordinator, text: [forCoordinator, sync] };
    }
    case 'member-disconnected':
    case 'member-silent': {
      const whatHappened = reason === 'member-disconnected' ? 'closed its connection' : 'stopped sending heartbeats';
      const keptPartitions = say.list(groupByFields(partitions, ({ topic }) => topic).map(say.partitions));
      const text = [
        message`${who} ${whatHappened} without leaving ${say.group(rebalance.group)}`,
        message`the group rebalanced without it ${say.duration(millis)} later, after its session timeout`,
        partitions.length > 0 && message`until then that member kept ${keptPartitions}`,
      ];
      return { title: message`${waited} after a member was gone`, text };
    }
    case 'revoked-late':
      return { title: message`${waited} for a slow member`, text: [message`${waited} for ${who} to revoke partitions`] };
    case 'rejoined-late':
      return { title: message`${waited} for a slow member`, text: [message`${waited} for ${who} to rejoin`] };
    case 'alive-without-rejoin': {
      const text = [message`${waited} for ${who}`, message`${they} still sent requests, but did not rejoin`];
      return { title: message`${waited} for a missing member`, text };
    }
    case 'gone-without-leave': {
      const text = [message`${waited} for the session timeout of ${who}`, message`${they} had gone without sending LeaveGroup`];
      return { title: message`${waited} for a session timeout`, text };
    }
    case 'static-member-gone': {
      const instanceIds = say.list(awaitedMembers.map(({ instanceId }) => say.quoted(instanceId ?? '')));
      const text = [
        message`${waited} for ${who}, which did not rejoin`,
        message`a static member (group.instance.id ${instanceIds}) stays in the group until its session timeout`,
        partitions.length > 0 && message`${they} got ${say.partitions(partitions)}, which nobody else reads meanwhile`,
      ];
      return { title: message`${waited} for a static member`, text };
    }
    case 'coordinator':
      return { title: forCoordinator, text: [waited] };
    case 'unseen-member':
      return { title: forCoordinator, text: [waited], probableCause: message`its coordinator waited for a member outside the capture` };
    case 'only-new-members': {
      const isNew = rebalance.generation === FIRST_GENERATION;
      const history = isNew ? message`the group was new` : message`the capture shows no member of the previous generation in it`;
      const delay = message`its coordinator waited for more members, as ${say.configKey(INITIAL_DELAY_KEY)} requires`;
      return { title: forCoordinator, text: [waited, history], probableCause: mayBeInitialDelay(model, wait) && delay };
    }
  }
}
