import type { Frame, Reason, Status } from '../pipeline/kafka/exchange.ts';

const reasonWords: Readonly<Record<Reason, string>> = {
  'connection-reset': 'connection reset',
  'connection-closed': 'connection closed',
  'capture-ended': 'capture ended',
  'no-server-packets': 'no packets from the server captured',
  'not-answered-in-order': 'later requests were answered first',
  gap: 'packets missing from the capture',
  snaplen: 'packets cut by the snapshot length',
  'not-decrypted': 'encrypted with a secret that no key log has',
  malformed: 'malformed',
  'version-unsupported': 'no schema for this version',
  evicted: 'too many open requests or connections',
  'no-answer-asked': 'none expected (acks=0)',
  'frame-too-large': 'frame over the size limit',
};

/** Why an exchange isn't complete, in words. */
export function reasonText(reason: Reason): string {
  return reasonWords[reason];
}

/** The suffix for "no response" that gives the reason, or an empty string. An unsupported version doesn't explain a missing response. */
export function missingReason(reason: Reason | null): string {
  return reason === null || reason === 'version-unsupported' ? '' : `: ${reasonWords[reason]}`;
}

/** The status of an exchange in words: `partial: packets missing from the capture`. */
export function statusText(status: Status, reason: Reason | null): string {
  return reason === null ? status : `${status}: ${reasonWords[reason]}`;
}

/** What to say of the part of a message that decoding didn't reach. */
export function absenceText({ damage }: Frame): string {
  return damage === null || damage === 'frame-too-large' || damage === 'malformed' ? 'not decoded' : 'not captured';
}
