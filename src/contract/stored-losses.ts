// The types of the member `lost`, for programs that read NDJSON which release 1.5.0 or an earlier one stored.

import type { DiagnosticCode } from '../diagnostics.ts';

/** What was lost under one diagnostic code. `atEdges` is the part that was in flight when the capture began or ended. */
export interface Loss {
  readonly count: number;
  readonly bytes: number;
  readonly atEdges?: { readonly count: number; readonly bytes: number };
}

/** The member `lost` of stored NDJSON, by diagnostic code. */
export type Losses = Readonly<Partial<Record<DiagnosticCode, Loss>>>;
