const sources: Readonly<Record<string, string>> = {
  DYNAMIC_TOPIC_CONFIG: 'set on the topic',
  DYNAMIC_BROKER_CONFIG: 'set on the broker',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'set for all brokers',
  STATIC_BROKER_CONFIG: 'static broker config',
  DEFAULT_CONFIG: "Kafka's default",
  DYNAMIC_BROKER_LOGGER_CONFIG: 'set on the logger',
  DYNAMIC_CLIENT_METRICS_CONFIG: 'set on the client metrics',
  DYNAMIC_GROUP_CONFIG: 'set on the group',
};

/** Where a value comes from: `set on the topic`. Null, as in version 0, is unknown. */
export function sourceText(sourceName: string | null): string {
  return sourceName === null ? 'source unknown' : (sources[sourceName] ?? sourceName);
}

/** Who sent something, as far as it is known. */
export interface Sender {
  readonly principal: string | null;
  readonly clientId: string | null;
  /** Address, with or without its port. */
  readonly client: string;
}

/** `alice, admin-laptop`; without a login the client id says it alone, and without one the address. */
export function senderText({ principal, clientId, client }: Sender): string {
  const id = clientId || client;
  if (principal === 'User:ANONYMOUS') return id;
  return principal === null ? `${id} (user unknown)` : `${principal.replace(/^User:/, '')}, ${id}`;
}

/** `topic orders, topic audit-log and 37 more` */
export function listText(texts: readonly string[]): string {
  const most = 3;
  if (texts.length <= most) return texts.join(', ');
  return `${texts.slice(0, most - 1).join(', ')} and ${texts.length - most + 1} more`;
}
