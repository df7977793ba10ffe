/** Who sent something, as far as it is known. */
export interface Sender {
  readonly principal: string | null;
  readonly clientId: string | null;
  /** Address, with or without its port. */
  readonly client: string;
}

/** For columns: `terraform (User:ops)`. Without a login the client id stands alone, and without a client id the address. */
export function senderText({ principal, clientId, client }: Sender): string {
  const id = clientId || client;
  return principal === 'User:ANONYMOUS' ? id : `${id} (${principal ?? 'user unknown'})`;
}

/** For sentences, as findings say it: `client terraform (User:ops)`. */
export function actorText(sender: Sender): string {
  return `client ${senderText(sender)}`;
}

/** `topic orders, topic audit-log and 37 more` */
export function listText(texts: readonly string[]): string {
  const most = 3;
  if (texts.length <= most) return texts.join(', ');
  return `${texts.slice(0, most - 1).join(', ')} and ${texts.length - most + 1} more`;
}
