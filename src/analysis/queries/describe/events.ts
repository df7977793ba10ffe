import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { inOrder } from '../../../request/instants.ts';
import type { Section, SectionRow } from '../../../wording/description.ts';
import type { Message } from '../../../wording/message.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { punctuated, table } from '../shared/tables/table.ts';

/** Something that happened once or repeatedly. Its sentences are built only if it is shown. */
export interface PageEvent {
  readonly first: PacketPosition;
  readonly last: PacketPosition;
  /** Set if `first` is only when the event was first seen. */
  readonly notBefore?: PacketPosition | null;
  /** A list that is too long keeps the events with the greatest weight. */
  readonly weight: number;
  readonly tone?: SectionRow['tone'];
  text(): Sentences;
}

/** Events in order of time. */
export function eventSection(facts: ScopeFacts, title: string, events: PageEvent[], note?: Message): Section {
  if (events.length === 0 && note === undefined) return { title, absent: title.toLowerCase() };

  return table(
    facts,
    title,
    inOrder(events),
    [
      { heading: '', of: ({ first, last, notBefore }) => facts.timeText(first, last, notBefore) },
      { heading: '', of: (event) => say.joined(' ', ...punctuated(event.text())) },
    ],
    {
      prose: true,
      note,
      weightOf: ({ weight }) => weight,
      toneOf: ({ tone }) => tone,
    },
  );
}
