import { MAX_PAGE_ROWS } from '../../../limits.ts';
import { type Message, messageOf, messageText } from '../../../printed/message.ts';
import type { OverviewFinding, SubjectKey } from '../../../printed/overview.ts';
import type { FindingRow } from '../../../printed/rows.ts';
import { parseIsoTime } from '../../../printed/time.ts';
import { PacketNames } from '../../instants.ts';
import { rules } from '../../rules/index.ts';
import { findingRows } from '../findings.ts';
import { millisOf } from './axis.ts';
import type { Canvas } from './canvas.ts';
import { proofOf } from './proof.ts';

/** Node ids, error names and config keys are among a message's own words, since redaction keeps them. */
const plainSubjects = { broker: /(?<=\b[Bb]roker "?)\d+/g, error: /\b[A-Z]+(_[A-Z]+)+\b/g, config: /\b[a-z]+(\.[a-z\d]+)+\b/g } as const;

/** The findings of `summary`, in its order. Where there are too many, causes stay before symptoms. */
export function findingsOf(canvas: Canvas, captures: readonly string[]): OverviewFinding[] {
  const rows = findingRows(canvas.cluster, new PacketNames(captures));
  const rank = ({ code, causedBy }: FindingRow) => (code === 'capture-incomplete' ? 0 : causedBy ? 2 : 1);
  const kept = new Set(
    canvas.take(
      rows.toSorted((one, other) => rank(one) - rank(other)),
      MAX_PAGE_ROWS,
      'finding',
    ),
  );
  return rows.filter((row) => kept.has(row)).map((row) => findingOf(canvas, row, captures));
}

function findingOf(canvas: Canvas, row: FindingRow, captures: readonly string[]): OverviewFinding {
  const { id = '', causedBy = null, code, severity, see, firstTime, lastTime } = row;
  const message = messageOf(row, 'text') ?? [];
  const subjects = subjectsOf(canvas, message);
  const [start = null, end] = [firstTime, lastTime].map((time) => (time === null ? null : millisOf(parseIsoTime(time))));
  return {
    id,
    causedBy,
    code,
    severity,
    see,
    text: canvas.text(message).replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()),
    at: proofOf(canvas, row, subjects, captures),
    span: start === null ? null : { start, end: Math.max(start, end ?? start) },
    subjects,
    action: rules.find((rule) => rule.code === code)?.docs.action ?? '',
  };
}

/** All that a sentence names. */
function subjectsOf(canvas: Canvas, message: Message): SubjectKey[] {
  const words = messageText(message, () => '?');
  const plain = (['broker', 'error', 'config'] as const).flatMap((kind) =>
    (words.match(plainSubjects[kind]) ?? []).map((name): SubjectKey => `${kind} ${name}`),
  );
  const values = message.flatMap((part) => {
    if (typeof part === 'string') return [];
    const { kind, value } = part;
    if (kind === 'endpoint') return canvas.broker(value).subject;
    return kind === 'topic' || kind === 'group' || kind === 'client' ? canvas.label(kind, value).subject : [];
  });
  return [...new Set([...plain, ...values])];
}
