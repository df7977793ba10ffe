import type { ClockOffset, OffsetChange } from '../../../pipeline/tcp/connection-facts.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';

/** NTP keeps hosts closer than this. */
const MIN_OFFSET_MILLIS = 100;

const TRUSTED = message`the times are used as they are, so events in different captures may be in the wrong order`;

export const clockOffset: Rule = {
  code: 'clock-offset',
  docs: {
    title: 'Clock offset between captures',
    what:
      'Two captures hold the same packets, at times that differ by more than the travel between them explains. ' +
      'Files are then analysed on one clock, but each time is printed as its file has it. ' +
      'Also reported if the offset changes, or if captures overlap in time and their clocks could not be compared.',
    routineWhen: 'The offset was corrected, or NTP keeps the clocks of the hosts in step.',
    action: 'Check NTP on the hosts. Correct a known offset with editcap -t SECONDS.',
  },
  *find({ connections, capture }) {
    // No command prints both copies of a packet.
    const whole = { about: {}, count: 1, first: capture.start, last: capture.end, evidence: null };
    for (const change of capture.offsetChanges) yield { ...whole, ...changeWords(change) };
    const isConstant = ({ ahead, behind }: ClockOffset) =>
      !capture.offsetChanges.some(({ captures }) => captures.every((ofTap) => ofTap.includes(ahead) || ofTap.includes(behind)));
    const measured = connections.watched.clockOffsets();
    const offsets = measured.filter(({ millis, errorMillis }) => millis - errorMillis >= MIN_OFFSET_MILLIS).filter(isConstant);
    const isCorrected = ({ ahead, behind }: ClockOffset) => (capture.shiftsNanos[ahead] ?? 0) > (capture.shiftsNanos[behind] ?? 0);
    for (const each of offsets) {
      const { ahead, behind, millis, errorMillis } = each;
      const offset = message`${say.duration(millis)}${errorMillis >= 1 ? message` (± ${say.duration(errorMillis)})` : ''}`;
      // The files of an archive count as one capture.
      const isOneCapture = ahead === behind;
      const pair = isOneCapture
        ? message`two capture points in capture ${ahead + 1}`
        : message`captures ${Math.min(ahead, behind) + 1} and ${Math.max(ahead, behind) + 1}`;
      yield {
        ...whole,
        title: message`the clocks of ${pair} are ${say.duration(millis)} apart`,
        text: [
          isOneCapture
            ? message`one clock is ${offset} ahead of the other`
            : message`the clock of capture ${ahead + 1} is ${offset} ahead of the clock of capture ${behind + 1}`,
          message`packets that ${isOneCapture ? 'both points recorded' : 'are in both captures'} show this`,
          isCorrected(each) ? message`durations and the order of events are corrected for it, but printed times are not` : TRUSTED,
        ],
      };
    }
    // Pipes and archives are never aligned, but their shared packets still show an offset, or that there is none.
    const isMeasured = capture.shiftsNanos.length === 0 && measured.length > 0;
    if (!capture.hasUnalignedClocks || isMeasured) return;
    yield {
      ...whole,
      title: message`the captures' clocks could not be compared, so events may be out of order`,
      text: [message`some captures overlap in time, but have too few packets in common to show whether their clocks agree`, TRUSTED],
    };
  },
};

function changeWords({
  captures: [[one = 0], [other = 0]],
  lowMillis,
  highMillis,
}: OffsetChange): Pick<Finding, 'title' | 'text' | 'action'> {
  const change = say.duration(highMillis - lowMillis);
  return {
    title: message`the offset between two clocks changed by ${change}, so events may be out of order`,
    text: [
      message`compared with capture ${one + 1}, the clock of capture ${other + 1} was ${leadText(lowMillis)} at one time, and ${leadText(highMillis)} at another`,
      message`durations may be wrong by ${change}, and events less than ${change} apart may be in the wrong order`,
    ],
    action: 'Check NTP on both hosts: a clock was set or is drifting. Confirm other findings by reading each capture alone.',
  };
}

function leadText(millis: number): Message {
  return Math.abs(millis) < 1 ? message`the same` : message`${say.duration(Math.abs(millis))} ${millis > 0 ? 'ahead' : 'behind'}`;
}
