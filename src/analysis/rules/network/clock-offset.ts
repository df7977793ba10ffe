import { message } from '../../../contract/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

/** NTP keeps hosts closer than this. */
const MIN_OFFSET_MILLIS = 100;

export const clockOffset: Rule = {
  code: 'clock-offset',
  docs: {
    title: 'Clock offset between captures',
    what:
      'Two captures hold the same packets, at times that differ by more than the travel between them explains. ' +
      'Round trips and loss are measured within one capture, so they stay right.',
    routineWhen: 'You do not compare times between these hosts.',
    action: 'Shift one capture with editcap -t SECONDS, and check NTP on both hosts.',
  },
  *find({ connections, capture }) {
    for (const { ahead, behind, millis, errorMillis } of connections.watched.clockOffsets()) {
      if (millis - errorMillis < MIN_OFFSET_MILLIS) continue;
      const offset = message`${say.duration(millis)}${errorMillis >= 1 ? message` (± ${say.duration(errorMillis)})` : ''}`;
      yield {
        title: message`the clocks of captures ${Math.min(ahead, behind) + 1} and ${Math.max(ahead, behind) + 1} are ${say.duration(millis)} apart`,
        text: [
          message`the clock of capture ${ahead + 1} is ${offset} ahead of the clock of capture ${behind + 1}`,
          message`packets that are in both captures show this`,
        ],
        about: {},
        count: 1,
        first: capture.start,
        last: capture.end,
        // No command prints both copies of a packet.
        evidence: null,
      };
    }
  },
};
