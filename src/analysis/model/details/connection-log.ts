import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Call } from '../../../pipeline/kafka/exchange.ts';
import { elapsed } from '../../../request/instants.ts';
import { RecentRequests } from '../connections/recent-requests.ts';
import { SmallMap } from '../memory/small-map.ts';
import type { ApiUsage } from './api-usage.ts';

/** One request, with what is needed to compare it with the client's other requests. */
export interface SentRequest {
  readonly call: Call;
  readonly usage: ApiUsage;
  readonly bytes: number;
  /** How long the connection had been silent before it; NaN for the first request. */
  readonly silenceMillis: number;
  /** The settings in a Produce or Fetch. The caller of `recordRequest` fills in these and `topics`. */
  declared: { readonly acks: number | null; readonly maxWaitMs: number; readonly maxBytes: number | null } | null;
  /** The topics that the request or its response named. */
  topics: readonly { readonly topic: string }[];
}

/** The requests of an open connection. */
export class ConnectionLog extends RecentRequests<SentRequest> {
  /** By API key. */
  readonly usages = new SmallMap<number, ApiUsage>();
  requests = 0;
  #lastActivityAt: PacketPosition | null = null;

  recordRequest(call: Call, usage: ApiUsage, bytes: number): void {
    const { first: sentAt, response } = call;
    this.requests++;
    this.add({ call, usage, bytes, silenceMillis: elapsed(this.#lastActivityAt, sentAt), declared: null, topics: [] });

    const requestEndedAt = call.last ?? sentAt;
    this.#lastActivityAt = response?.last ?? requestEndedAt;
  }
}
