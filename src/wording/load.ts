import { bytesText, pluralize } from '../base/text/quantities.ts';
import type { LoadRow } from '../contract/load-row.ts';
import { clientCountText } from './client-count.ts';

export const LOAD_TITLE = 'Busiest clients';

/** Fewer clients can be read one by one. */
const MIN_CLIENTS_FOR_SHARES = 25;
const SHARES_SHOWN = 2;
/** No client stands out with a smaller share. */
const MIN_SHARE = 0.1;
/** A large share of less than this is no load. An ordinary deployment of one service opens a few dozen connections. */
const MIN_AMOUNT = 50;

export function hasManyClients(rows: readonly LoadRow[]): boolean {
  return (rows[0]?.totalClients ?? 0) >= MIN_CLIENTS_FOR_SHARES;
}

/** The rows that people are shown unless they ask for all, the largest share first: none if there are only a few clients. */
export function leadingShares(rows: readonly LoadRow[]): LoadRow[] {
  const isLeading = ({ rank, share, amount }: LoadRow) => rank <= SHARES_SHOWN && share >= MIN_SHARE && amount >= MIN_AMOUNT;
  const leading = hasManyClients(rows) ? rows.filter(isLeading) : [];
  return leading.sort((one, other) => other.share - one.share);
}

/** What the service did: `sent 383 kB of Produce, 11 % of all request bytes`. The share is that of this API alone. */
export function shareText({ measure, share, amount, apiName }: LoadRow): string {
  const percent = share < 0.005 ? '<1 %' : `${Math.round(share * 100)} %`;
  return {
    requests: `sent ${pluralize(amount, `${apiName} request`)}, ${percent} of all requests`,
    requestBytes: `sent ${bytesText(amount)} of ${apiName}, ${percent} of all request bytes`,
    responseBytes: `received ${bytesText(amount)} of ${apiName}, ${percent} of all response bytes`,
    newConnections: `opened ${pluralize(amount, 'connection')}, ${percent} of all new ones`,
  }[measure];
}

/** `190 clients seen; replication (1.2 MB) is not counted` */
export function loadNote(rows: readonly LoadRow[]): string {
  const replicated = rows.find(({ measure }) => measure === 'responseBytes')?.replication ?? 0;
  const { totalClients = 0, totalClientIds = 0, totalHosts = 0, isLowerBound = false } = rows[0] ?? {};
  const clients = clientCountText({ clients: totalClients, ids: totalClientIds, hosts: totalHosts, isLowerBound });
  return `${clients} seen; replication${replicated === 0 ? '' : ` (${bytesText(replicated)})`} is not counted`;
}
