import type { Section } from '../../../wording/description.ts';
import { literal } from '../../../wording/message.ts';
import type { BlindSpot } from '../../inference/blind-spots.ts';

const REASONS: Readonly<Record<BlindSpot, string>> = {
  limit: 'entries were dropped at a limit',
  'topic-id': 'the capture does not show which topic id has which name',
  group: "a Fetch names no group, and some reads may be this group's",
  'fetch-session': 'a fetch session that began before the capture names no idle partition',
  unread: 'some traffic is missing from the capture or unreadable',
};

/** A section without rows. It says that there were no such things as `noun`, unless a blind spot may hide them. */
export function emptySection(title: string, noun: string, blindSpot: BlindSpot | null): Section {
  return blindSpot === null ? { title, absent: noun } : { title, note: literal(`unknown, since ${REASONS[blindSpot]}`) };
}
