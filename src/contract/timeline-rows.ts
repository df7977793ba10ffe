import type { AccessChangeRow } from './access-rows.ts';
import type { ConfigTimelineRow, UnseenRow } from './rows.ts';

/** A row of `kafka-dissect timeline`. */
export type TimelineRow = ConfigTimelineRow | AccessChangeRow | UnseenRow;
