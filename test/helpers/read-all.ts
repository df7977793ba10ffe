import type { Unread } from '../../src/contract/unread.ts';
import { type DiagnosticRecord, type DissectSettings, dissect, type ExchangeRecord, type GivenCapture } from '../../src/index.ts';

/** Collects all exchanges and diagnostics from `dissect()`, and the distinct diagnostic codes. */
export async function readAll(captures: GivenCapture | readonly GivenCapture[], settings: DissectSettings = {}) {
  const exchanges: ExchangeRecord[] = [];
  const diagnostics: DiagnosticRecord[] = [];
  for await (const exchange of dissect(captures, { ...settings, onDiagnostic: (each) => diagnostics.push(each) })) exchanges.push(exchange);
  return { exchanges, diagnostics, codes: [...new Set(diagnostics.map(({ code }) => code))] };
}

/** The totals of the data that `dissect()` did not read. */
export async function unreadOf(capture: GivenCapture): Promise<Unread[]> {
  const totals: Unread[] = [];
  await readAll(capture, { onSummary: ({ unread }) => totals.push(...unread) });
  return totals;
}
