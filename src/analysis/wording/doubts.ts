import { KAFKA_COMMANDS } from '../../protocol/schema/kafka-commands.ts';
import { elapsed } from '../../request/instants.ts';
import { type Message, message } from '../../wording/message.ts';
import type { DoubtFields } from '../findings/rule.ts';
import type { Model } from '../model/model.ts';
import * as say from '../names/say.ts';

export const CHECK_OFFSETS = message`check with ${KAFKA_COMMANDS.describeGroup} whether the offsets advance in that time`;

/**
 * Marks a finding as uncertain because the capture is short: `the capture is too short to tell whether this is a scheduled job`, and `to
 * find out, capture again for more than 5 min`. `check` is a harmless way to find out without another capture.
 */
export function tooShortToTell(question: Message, length: Message, check?: Message): DoubtFields {
  return {
    doubt: message`the capture is too short to tell ${question}`,
    actionInDoubt: message`to find out, capture again for more than ${length}${check ? message`, or ${check}` : ''}`,
  };
}

/**
 * Like {@link tooShortToTell}, if watching for `millis` would decide. A capture that is longer than that only ended too soon after the
 * event, so the advice doesn't ask for a shorter one.
 */
export function endsTooEarlyToTell(model: Model, question: Message, millis: number, check?: Message): DoubtFields {
  const duration = say.duration(millis);
  const isCaptureLonger = elapsed(model.capture.start, model.capture.end) >= millis;
  if (!isCaptureLonger) return tooShortToTell(question, duration, check);

  return {
    doubt: message`the capture ends too early to tell ${question}`,
    actionInDoubt: message`to find out, give it another ${duration}, and ${check ?? CHECK_OFFSETS}`,
  };
}

export const MAY_RUN_AGAIN = tooShortToTell(message`whether this is a job that will run again`, message`the time between two of its runs`);
