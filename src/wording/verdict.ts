import { inReadPart } from './unread.ts';

/** The rules detect only known faults, so a result without findings must not read as a healthy cluster. */
export function noFaultText(hasUnread: boolean): string {
  return `No fault check matched${inReadPart(hasUnread)}, but that does not rule out a problem.`;
}
