import { sumOf } from '../../../../base/collections.ts';
import { overlaps, type Period } from '../../../../base/period.ts';
import type { SummaryRecord } from '../../../../contract/records.ts';
import { hidesTraffic, totalOf, type Unread } from '../../../../contract/unread.ts';
import { DROPPED_PACKETS_ADVICE } from '../../../../wording/dropped-packets.ts';
import { literal, message } from '../../../../wording/message.ts';
import { unreadPhrases } from '../../../../wording/unread.ts';
import { unreadData } from '../../../entities/connections/connections.ts';
import { countOpenConnections, gapPeriods } from '../../../inference/capture/interruption-signs.ts';
import { interruptions } from '../../../inference/capture/interruptions.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { type Defect, MAY_BE_MISSING } from './capture-defect.ts';

/** The diagnostics that mean that packets are missing, each with a phrase for the title and a remedy. Earlier rows take precedence. */
const LOSS_WORDINGS = [
  {
    diagnostic: 'packets-dropped',
    title: 'the kernel dropped packets while capturing',
    action: `${DROPPED_PACKETS_ADVICE}.`,
  },
  {
    diagnostic: 'tcp-gap',
    title: 'some TCP data is missing',
    action: "Capture again on the client's or the broker's own host, with a larger buffer (tcpdump -B 65536).",
  },
  { diagnostic: 'tcp-snaplen', title: 'the snapshot length cut packets short', action: 'Capture again with whole packets (tcpdump -s 0).' },
  {
    diagnostic: 'capture-truncated',
    title: 'a file ends in the middle',
    action: 'Copy the file again after the capturing program has exited, and check that its disk is not full.',
  },
  {
    diagnostic: 'capture-corrupt',
    title: 'a file is damaged',
    action: 'Copy the original file again in binary mode, and not through a terminal (ssh -t, docker -t).',
  },
] as const;
const LOSSES_PER_SENTENCE = 3;

/** What is missing between the files, and what is missing within them. */
export function missingData(model: Model, record: SummaryRecord): Defect[] {
  // An `Unread` counts the data that could not be read for one reason, its `diagnostic`.
  const unread = unreadData(model).filter(hidesTraffic);
  const gaps = unread.filter(({ diagnostic }) => diagnostic === 'tcp-gap');
  // A break is a period between the end of one file and the start of the next. It leaves a TCP gap in connections that were active then.
  const breaks = interruptions(model).flatMap(({ period, isBetweenFiles }) => (isBetweenFiles ? [period] : []));

  const lossesBetweenFiles = breaks.length > 0 && explainAllGaps(model, breaks, totalOf(gaps).count) ? gaps : [];
  const lossesWithinFiles = unread.filter((each) => !lossesBetweenFiles.includes(each));
  const betweenFiles = breaks.length === 0 ? null : separateFiles(breaks, lossesBetweenFiles);
  const withinFiles = missingPackets(record, lossesWithinFiles);
  return [betweenFiles, withinFiles].filter((defect) => defect !== null);
}

function explainAllGaps(model: Model, breaks: readonly Period[], gapCount: number): boolean {
  // A break leaves at most one gap in each direction of a connection.
  const maxGapCount = 2 * sumOf(breaks, (period) => countOpenConnections(model, period));
  return gapCount <= maxGapCount && gapPeriods(model).every((gap) => breaks.some((period) => overlaps(gap, period)));
}

function separateFiles(periods: readonly Period[], gaps: readonly Unread[]): Defect {
  const distancesMillis = periods.map(({ from, to }) => (to - from) * 1000);
  const distance = rangeMessage(distancesMillis, say.duration);
  const gapCount = totalOf(gaps).count;
  return {
    title: message`the capture files are ${distance} apart, and the traffic between them is missing`,
    seen: [gaps.length > 0 && message`that leaves ${say.list(unreadPhrases(gaps).map(literal))}`],
    impact: message`the files were read as one capture, so a fault may already be fixed in the later file, and rates may be too low`,
    action:
      'Read each file alone, for example to see whether a fix worked. If they are parts of one rotated capture, add the missing files.',
    variant: 'separate-files',
    count: gapCount > 0 ? gapCount : periods.length,
    ...(gaps.length === 0 && { harm: null }),
  };
}

function missingPackets({ connections, frames }: SummaryRecord, unread: readonly Unread[]): Defect | null {
  const unreadDueTo = (diagnostic: Unread['diagnostic']) => unread.filter((each) => each.diagnostic === diagnostic);
  const wording = LOSS_WORDINGS.find(({ diagnostic }) => unreadDueTo(diagnostic).length > 0);
  if (wording === undefined) return null;

  const losses = LOSS_WORDINGS.flatMap(({ diagnostic }) => unreadDueTo(diagnostic));
  // A Kafka connection is recognised despite TCP gaps. So if none was found, the gaps are in other traffic.
  const hasNoKafka = connections.kafka === 0 && frames.responses === 0;
  const affectsOnlyOtherProtocols = hasNoKafka && losses.every(({ diagnostic }) => diagnostic === 'tcp-gap');

  const phrases = unreadPhrases(losses).map(literal);
  const furtherPhrases = phrases.slice(LOSSES_PER_SENTENCE);
  return {
    title: message`the capture is incomplete: ${wording.title}`,
    seen: [
      message`the capture has ${say.list(phrases.slice(0, LOSSES_PER_SENTENCE))}`,
      furtherPhrases.length > 0 && message`it also has ${say.list(furtherPhrases)}`,
    ],
    impact: MAY_BE_MISSING,
    action: wording.action,
    count: totalOf(losses).count,
    ...(affectsOnlyOtherProtocols && { harm: null }),
  };
}
