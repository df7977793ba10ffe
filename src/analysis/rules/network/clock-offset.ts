import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

/** NTP keeps hosts closer than this. */
const MIN_OFFSET_MILLIS = 100;

export const clockOffset: Rule = {
  code: 'clock-offset',
  docs: {
    what:
      'Two captures hold the same packets at times that travel does not explain. Round trips and loss are measured within one ' +
      'capture, and stay right.',
    routineWhen: 'You compare no times between these hosts.',
    action: 'Shift one capture with editcap -t SECONDS, and check NTP on both hosts.',
  },
  *find({ connections, capture }) {
    for (const { ahead, behind, millis, errorMillis } of connections.watched.clockOffsets()) {
      if (millis - errorMillis < MIN_OFFSET_MILLIS) continue;
      const offset = message`${say.duration(millis)}${errorMillis >= 1 ? message` (± ${say.duration(errorMillis)})` : ''}`;
      yield {
        message: message`The clock of capture ${ahead + 1} is ${offset} ahead of that of capture ${behind + 1}, as packets in both show`,
        count: 1,
        first: capture.start,
        last: capture.end,
        // No command prints both copies of a packet.
        see: [],
      };
    }
  },
};
