import { resourceText } from '../../contract/resource-text.ts';

/** Who sent something, as far as it is known. */
export interface Sender {
  readonly principal: string | null;
  readonly clientId: string | null;
  /** Address, with or without its port. */
  readonly client: string;
}

/** For table cells: `terraform (User:ops)`. The anonymous principal is omitted, and the address replaces a missing client id. */
export function senderText({ principal, clientId, client }: Sender): string {
  const id = clientId || client;
  return principal === 'User:ANONYMOUS' ? id : `${id} (${principal ?? 'user unknown'})`;
}

/** For sentences, worded as in findings: `client terraform (User:ops)`. */
export function actorText(sender: Sender): string {
  return `client ${senderText(sender)}`;
}

/** `topic orders, topic audit-log and 37 more`. Texts for which `isKept` is true are always named. */
export function listText(texts: readonly string[], isKept: (text: string) => boolean = () => false): string {
  const named = texts.filter((text, index) => index < 2 || isKept(text));
  const more = texts.length - named.length;
  return more < 2 ? texts.join(', ') : `${named.join(', ')} and ${more} more`;
}

/** Formats a list of resource names. A name may end in ` on broker …` or ` of cluster …`. */
export type ResourceLister = (names: readonly string[]) => string;

/** A lister that always names these topics. */
export function listerKeeping(topics: readonly string[]): ResourceLister {
  const kept = new Set(topics.map((topic) => resourceText('TOPIC', topic)));
  return (names) => listText(names, (name) => kept.has(name.replace(/ (on broker|of cluster) .*/s, '')));
}
