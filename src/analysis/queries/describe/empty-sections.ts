import type { Section } from '../../../wording/description.ts';
import { literal, type Message } from '../../../wording/message.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { BlindSpot } from '../../inference/capture/blind-spots.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { table } from '../shared/tables/table.ts';

/** Each text completes the note "unknown, since …". */
const REASONS: Readonly<Record<BlindSpot, string>> = {
  limit: 'entries were dropped at a limit',
  'topic-id': 'the capture does not show which topic id has which name',
  group: "a Fetch names no group, and some reads may be this group's",
  'fetch-session': 'a fetch session that began before the capture names no idle partition',
  unread: 'some traffic is missing from the capture or unreadable',
};

/** A section that its page leaves out, because it has nothing but a title. */
export function omittedSection(title: string): Section {
  return { title };
}

/** A section with a note beside its title and sentences below it, but no rows. */
export function textSection(facts: ScopeFacts, title: string, note: Message, footnotes: Sentences): Section {
  const rows: never[] = [];
  const columns: never[] = [];
  return table(facts, title, rows, columns, { note, footnotes });
}

/** A section that found nothing. Its page says "No `noun` were seen", unless a blind spot of the capture may hide them. */
export function emptySection(title: string, noun: string, blindSpot: BlindSpot | null): Section {
  return blindSpot === null ? { title, absent: noun } : { title, note: literal(`unknown, since ${REASONS[blindSpot]}`) };
}
