import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { mentionsOf } from '../../protocol/decode/mentions.ts';
import type { MessageSide } from '../../protocol/schema/schemas.ts';
import { type Show, term } from '../../wording/exchanges/words.ts';
import type { SubjectKey } from '../../wording/report.ts';

/** The topics and groups that a message names. A topic keeps its id if its name isn't known yet. `decoded` must not be redacted. */
export function frameSubjects(decoded: DecodedExchange, side: MessageSide, show: Show): SubjectKey[] {
  const message = decoded.forwarded?.[side] ?? decoded[side];
  if (message === null) return [];
  const subjects = new Set<SubjectKey>();
  for (const { resource } of mentionsOf(message).names) {
    const name = resource.isId ? (decoded.context?.topics.get(resource.name) ?? resource.name) : resource.name;
    if (resource.typeName === 'TOPIC') subjects.add(`topic ${term(show('topic', name))}`);
    else if (resource.typeName === 'GROUP') subjects.add(`group ${term(show('group', name))}`);
  }
  return [...subjects];
}
