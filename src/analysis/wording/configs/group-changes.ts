import { GROUP } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Finding } from '../../findings/rule.ts';
import type { GroupChangeCause } from '../../inference/configs/group-changes.ts';
import { areRestored } from '../../inference/configs/outcomes.ts';
import { CAPTURE_END } from '../../model/configs/configs.ts';
import type { Model } from '../../model/model.ts';
import { joinSentences } from '../sentences.ts';
import { undoAdvice } from './config-advice.ts';
import { changeMessage } from './config-changes.ts';
import { setGroupConfigCommand } from './config-commands.ts';
import { laterAuthors, outcomeSentences } from './config-outcomes.ts';

// What findings about groups say of the group's configs.

/** The default of `group.share.max.record.lock.duration.ms`, and of `group.consumer.max.session.timeout.ms` and the like. */
const DEFAULT_MAX_MILLIS = 60_000;

interface FurtherAdvice {
  /** What to do instead of undoing the change. */
  readonly otherwise?: Message;
  /** What remains to be done after an undo too. */
  readonly inAnyCase?: Message;
}

/** The slots of a finding that a change of a group's config caused, and the clients that they name. */
export function groupChangeFields(model: Model, { change, isProven }: GroupChangeCause, { otherwise, inAnyCase }: FurtherAdvice) {
  const sentence = changeMessage(change);
  const isRestored = areRestored(model, [change]);
  const undo = isRestored
    ? message`the change no longer applies; ask why it was made, so that it is not repeated`
    : undoAdvice(model, [change], {
        instruction: (step) => message`if the change is a mistake, ${step}`,
        ...(otherwise && { remark: message`otherwise ${otherwise}` }),
      });

  // Without the old state, the rule's own advice says better what to set.
  const canBeUndone = change.from.value !== null || change.from.isSet === false;
  const slots = {
    cause: isProven && sentence,
    probableCause: !isProven && message`it began because ${sentence}`,
    outcome: joinSentences(...outcomeSentences(model, [change])),
    ...((isRestored || canBeUndone) && { action: joinSentences(undo, inAnyCase) }),
  } satisfies Partial<Finding>;
  return { slots, clients: [...(change.madeBy ? [change.madeBy.client] : []), ...laterAuthors(model, [change])] };
}

/** A group's value of a config at the end of the capture; null if that is unknown. */
export function lastGroupValue({ configs }: Model, group: Group, key: string, server: Server): string | null {
  return configs.undisputedValueAt({ type: GROUP, name: group.id }, key, CAPTURE_END, server)?.value ?? null;
}

/** `, for example to 60000 (COMMAND)`: the longest lock or session that brokers allow by default. Empty if that would be too short. */
export function longestDurationClause(group: Group, key: string, tooShortMillis: number): Message {
  if (tooShortMillis >= DEFAULT_MAX_MILLIS) return [];

  const value = String(DEFAULT_MAX_MILLIS);
  return message`, for example to ${literal(value)} (${setGroupConfigCommand(group.id, key, value)})`;
}
