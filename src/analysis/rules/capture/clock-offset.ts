import { isNonEmpty, maxBy, type NonEmpty } from '../../../base/collections.ts';
import type { ClockOffset, OffsetChange, SetBack } from '../../../pipeline/tcp/connection-facts.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { PartialNotice, Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** NTP keeps hosts closer than this. */
const MIN_OFFSET_MILLIS = 100;

const NOT_CORRECTED = message`the times are used as they are, so events in different captures may be in the wrong order`;
const CORRECTED = message`durations and the order of events are corrected for it, but printed times are not`;

const CLOCKS_NOT_COMPARED: PartialNotice = {
  title: message`the captures' clocks could not be compared, so events may be out of order`,
  text: [message`some captures overlap in time, but have too few packets in common to show whether their clocks agree`, NOT_CORRECTED],
};

export const clockOffset: Rule = {
  code: 'clock-offset',
  docs: {
    title: 'Clock offset between captures',
    what:
      'Two captures hold the same packets, and their clocks differ by at least 100 ms after allowing for the travel time. ' +
      'They are then analysed on one clock, also if they were archived or concatenated, but each time is printed as its file has it. ' +
      'The clocks of live captures are not corrected. ' +
      'Also reported if a clock was set back, if the offset changes, or if captures overlap in time and their clocks could not be compared.',
    routineWhen: 'The offset was corrected, or NTP keeps the clocks of the hosts in step.',
    action: 'Check NTP on the hosts. Correct a known offset with editcap -t SECONDS.',
  },
  *find(model) {
    const { connections, capture } = model;
    // There is no evidence to suggest, because no command prints both copies of a packet.
    const commonFields = { about: {}, count: 1, first: capture.start, last: capture.end, evidence: null };

    const setBacks = capture.clockSetBacks.filter(({ nanos }) => nanos >= MIN_OFFSET_MILLIS * 1e6);
    if (isNonEmpty(setBacks)) yield { ...commonFields, ...describeSetBacks(setBacks) };

    for (const change of capture.clockOffsetChanges) yield { ...commonFields, ...describeChange(change) };

    const offsets = connections.watched.clockOffsets();
    for (const offset of offsets) {
      const isSignificant = offset.millis - offset.errorMillis >= MIN_OFFSET_MILLIS;
      if (isSignificant && !isReportedAsChanging(model, offset)) yield { ...commonFields, ...describeOffset(offset) };
    }

    // The times of live captures are not corrected, so their clocks are unaligned even if they could be compared.
    const isComparedButUncorrected = offsets.length > 0 && capture.shiftsNanos.length === 0;
    if (capture.hasUnalignedClocks && !isComparedButUncorrected) yield { ...commonFields, ...CLOCKS_NOT_COMPARED };
  },
};

/** Whether the offset between the same two clocks changed, which has a finding of its own. */
function isReportedAsChanging({ capture }: Model, { sources }: ClockOffset): boolean {
  const hasEitherSource = (sourcesOfClock: readonly number[]) => sources.some((source) => sourcesOfClock.includes(source));
  return capture.clockOffsetChanges.some(({ sourcesByClock }) => sourcesByClock.every(hasEitherSource));
}

function describeOffset({ aheadCapture, behindCapture, isCorrected, millis, errorMillis }: ClockOffset): PartialNotice {
  const consequence = isCorrected ? CORRECTED : NOT_CORRECTED;
  const offset = say.duration(millis);
  const offsetWithError = errorMillis >= 1 ? message`${offset} (± ${say.duration(errorMillis)})` : offset;
  const aheadNumber = aheadCapture + 1;
  const behindNumber = behindCapture + 1;

  // An archive or a concatenated file counts as one capture, so two different clocks can have the same index.
  if (aheadCapture === behindCapture) {
    return {
      title: message`the clocks of two capture points in capture ${aheadNumber} are ${offset} apart`,
      text: [
        message`one clock is ${offsetWithError} ahead of the other`,
        message`packets that both points recorded show this`,
        consequence,
      ],
    };
  }
  return {
    title: message`the clocks of captures ${Math.min(aheadNumber, behindNumber)} and ${Math.max(aheadNumber, behindNumber)} are ${offset} apart`,
    text: [
      message`the clock of capture ${aheadNumber} is ${offsetWithError} ahead of the clock of capture ${behindNumber}`,
      message`packets that are in both captures show this`,
      consequence,
    ],
  };
}

function describeSetBacks(setBacks: NonEmpty<SetBack>): PartialNotice {
  const { at, nanos } = maxBy(setBacks, (each) => each.nanos);
  const step = say.duration(nanos / 1e6);
  const often = setBacks.length > 1 ? message`${setBacks.length} times, once ` : message``;

  return {
    title: message`a clock was set back ${often}by at least ${step}`,
    text: [
      message`the time goes back at packet ${at.number} of capture ${at.capture + 1}`,
      message`the order of events is corrected for it, but printed times are not`,
      message`durations across that packet may be too short`,
    ],
    action: 'Check NTP on the capturing host. Leave the capture as it is: sorting it with reordercap would break its order.',
  };
}

function describeChange({ captures, lowMillis, highMillis }: OffsetChange): PartialNotice {
  const [referenceIndex, otherIndex] = captures;
  const clocks =
    referenceIndex === otherIndex
      ? message`compared with one capture point in capture ${referenceIndex + 1}, the clock of another`
      : message`compared with capture ${referenceIndex + 1}, the clock of capture ${otherIndex + 1}`;
  const change = say.duration(highMillis - lowMillis);

  return {
    title: message`the offset between two clocks changed by ${change}, so events may be out of order`,
    text: [
      message`${clocks} was ${leadText(lowMillis)} at one time, and ${leadText(highMillis)} at another`,
      message`durations may be wrong by ${change}, and events less than ${change} apart may be in the wrong order`,
    ],
    action: 'Check NTP on both hosts: a clock was set or is drifting. Confirm other findings by reading each capture alone.',
  };
}

function leadText(millis: number): Message {
  if (Math.abs(millis) < 1) return message`the same`;
  return message`${say.duration(Math.abs(millis))} ${millis > 0 ? 'ahead' : 'behind'}`;
}
