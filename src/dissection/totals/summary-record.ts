import type { Provenance } from '../../contract/provenance.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import { isoEndTime, isoTime } from '../../contract/time.ts';
import type { Unread } from '../../contract/unread.ts';
import type { Totals } from '../interfaces.ts';

/** The closing record of a run. `logged` is from its `DiagnosticLog`. */
export function summaryRecord(totals: Totals, logged: readonly Unread[], provenance: Provenance): SummaryRecord {
  const { kafka, tls, other } = totals.connections;
  const { packets, bytes, frames } = totals.window ?? totals;
  const { requests, responses } = frames;
  const { complete, partial, unanswered } = totals.exchanges;
  return {
    type: 'summary',
    packets,
    bytes,
    firstTime: totals.first && isoTime(totals.first),
    lastTime: totals.last && isoEndTime(totals.first ?? totals.last, totals.last),
    connections: { kafka, tls, other },
    ...(totals.tlsUnanswered === 0 ? {} : { tlsUnanswered: totals.tlsUnanswered }),
    frames: { requests, responses },
    exchanges: { complete, partial, unanswered },
    ...(Object.values(totals.withoutFault).some((count) => count > 0) && { withoutFault: totals.withoutFault }),
    ...(totals.filteredOut === 0 ? {} : { filteredOut: totals.filteredOut }),
    ...(totals.duplicatesSkipped === 0 ? {} : { duplicatesSkipped: totals.duplicatesSkipped }),
    unread: [...logged, ...totals.undecrypted],
    ...provenance,
  };
}
