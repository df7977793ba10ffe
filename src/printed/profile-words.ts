import type { ProfileRow } from './profile-row.ts';

// The words for a profile's members, in the terminal and on the page.

/** `billing on 10.0.0.8 (apache-kafka-java 4.1.0, User:billing)` */
export function profileName({ clientId, client, software, principal }: ProfileRow): string {
  const details = [
    ...(software ?? []).map(({ name, version }) => `${name} ${version}`),
    ...(principal === null || principal === 'User:ANONYMOUS' ? [] : [principal]),
  ];
  return `${clientId || '(no client id)'} on ${client}${details.length > 0 ? ` (${details.join(', ')})` : ''}`;
}

/** `acks=all, enable.idempotence=true` */
export function settingsText({ configs }: ProfileRow, isShown: (key: string, value: string) => boolean = () => true): string {
  return Object.entries(configs)
    .flatMap(([key, value]) => (isShown(key, value) ? `${key}=${value}` : []))
    .join(', ');
}
