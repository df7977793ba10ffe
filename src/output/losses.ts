import { bytesText, many } from '../base/text/quantities.ts';
import type { Losses } from '../contract/records.ts';
import type { DiagnosticCode, LossCode } from '../diagnostics.ts';

export interface CountedLoss {
  readonly code: LossCode;
  readonly count: number;
  readonly bytes: number;
}

/** What is missing, as a noun phrase. */
const DESCRIPTIONS: Readonly<Record<LossCode, (count: number) => string>> = {
  'capture-unreadable': (count) => many(count, 'unreadable file'),
  'capture-truncated': (count) => `the end of ${many(count, 'truncated file')}`,
  'capture-corrupt': (count) => `${many(count, 'damaged part')} of a file`,
  'packets-dropped': (count) => `${many(count, 'packet')} dropped while capturing`,
  'interface-unknown': (count) => `${many(count, 'packet')} of an undeclared interface`,
  'link-type-unsupported': (count) => `${many(count, 'packet')} of an unsupported link type`,
  'tcp-absent': () => 'all packets, because none carries TCP',
  'packet-malformed': (count) => many(count, 'malformed packet'),
  'fragments-incomplete': (count) => `${many(count, 'IP datagram')} with missing fragments`,
  'tcp-gap': (count) => `${many(count, 'gap')} in the captured TCP data`,
  'tcp-snaplen': () => 'data cut off by the snapshot length',
  'tcp-dropped': () => 'TCP data that could not be reassembled',
  'connection-evicted': (count) => `${many(count, 'connection')} beyond the limit`,
  'tls-not-decrypted': () => 'TLS records that could not be decrypted',
  'frame-size-invalid': (count) => `${many(count, 'message')} with an invalid size`,
  'frame-incomplete': (count) => `${many(count, 'message')} cut short`,
  'frames-skipped': () => 'data skipped to find the next message',
  'request-header-malformed': (count) => `${many(count, 'request')} with a malformed header`,
  'response-without-request': (count) => `${many(count, 'response')} without a captured request`,
  'pending-dropped': () => 'pending requests or responses beyond the limit',
  'body-malformed': (count) => many(count, 'malformed message'),
  'records-unreadable': () => 'unreadable records',
  'answer-limited': () => 'rows beyond a limit of kafka-dissect',
};

/** The losses, excluding data that was in flight when the capture began or ended. */
export function countedLosses(lost: Losses): CountedLoss[] {
  return Object.entries(lost).flatMap(([code, loss]) => {
    const count = loss.count - (loss.atEdges?.count ?? 0);
    return count === 0 ? [] : { code: code as LossCode, count, bytes: loss.bytes - (loss.atEdges?.bytes ?? 0) };
  });
}

/** `3 gaps in the captured TCP data (1.4 kB)` for each of the {@link countedLosses}, except those with a code in `omitted`. */
export function lossTexts(lost: Losses, omitted: ReadonlySet<DiagnosticCode> = new Set()): string[] {
  return countedLosses(lost)
    .filter(({ code }) => !omitted.has(code))
    .map(({ code, count, bytes }) => DESCRIPTIONS[code](count) + (bytes === 0 ? '' : ` (${bytesText(bytes)})`));
}

/** Bytes of the exchanges that were in flight when the capture began or ended. */
export function edgeBytes(lost: Losses): number {
  return Object.values(lost).reduce((sum, { atEdges }) => sum + (atEdges?.bytes ?? 0), 0);
}
