import { hostOf } from '../../../base/text/endpoint.ts';
import type { NotKafkaRow } from '../../../contract/rows.ts';
import { MAX_CONNECTION_EVENTS, MAX_SUMMARY_ROWS } from '../../../limits.ts';
import type { PacketPosition, PacketTime } from '../../../pipeline/capture/packet.ts';
import type { FirstRequestMistake } from '../../../pipeline/kafka/foreign-protocol.ts';
import type { WatchedConnections } from '../../../pipeline/tcp/connection-facts.ts';
import type { TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import type { SecretField } from '../../../protocol/decode/secret-fields.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { Holes } from '../holes.ts';
import { Store, textLength } from '../memory/bounded.ts';

/** Nearly all exchanges take less time than this. */
export const QUICK_MILLIS = 100;

/** What a broker may wait for before it responds. */
export interface AllowedWait {
  /** How long the request allows the broker to wait: a long poll, or a JoinGroup. */
  readonly allowedMillis: number;
  /** The response waits for the whole ISR: a Produce with acks=all, or a request for which a coordinator writes to its log. */
  readonly needsIsr: boolean;
}

/** A request that is unanswered or in flight, and the state of its connection at that time. */
export interface Unanswered {
  readonly request: RequestInfo;
  readonly apiVersion: number;
  /** Its connection was closed or reset while it waited. */
  readonly isEndedByClose: boolean;
  readonly bytes: number;
  readonly isSentWhole: boolean;
  /** The request violates its schema or its size prefix. */
  isMalformed: boolean;
  allowedWait: AllowedWait;
  /** How long after the request its response was due: see `OverdueRequests`. */
  dueAfterMillis: number;
  /** The response didn't arrive by its due time. This is true even if an interruption of the capture may have hidden the response. */
  isOverdue: boolean;
  /** The oldest unanswered request on the connection, behind which this one waits; null if this one is the oldest. */
  readonly queuedBehind: Unanswered | null;
  /** The last response to any other request on the connection; null if there was none. */
  readonly lastResponseAt: PacketPosition | null;
  /**
   * A problem with the SASL login that may explain the lack of a response; null if there is none.
   *
   * - `missing`: the connection was captured from its start, didn't use SASL, and got no response to a request that needs a login.
   * - `expired`: the SASL session's lifetime had run out.
   * - `lifetime-unknown`: the client logged in without SaslAuthenticate version 1 or later, so the broker could not tell it the lifetime.
   * - `not-captured`: the connection worked, but the capture lacks the part in which the client may have logged in.
   */
  readonly loginProblem: 'missing' | 'expired' | 'lifetime-unknown' | 'not-captured' | null;
  /** The server doesn't list this API version, or, if its ApiVersions wasn't captured, the version is newer than any that we know. */
  readonly isUnsupported: boolean;
  /** ApiVersions was refused on the connection, and not sent again. */
  readonly isUnnegotiated: boolean;
}

/** A response whose delay is at least `LATE_MILLIS` (1 s). */
export interface LateResponse {
  readonly request: RequestInfo;
  readonly delayMillis: number;
  /** The server's part of the delay. */
  readonly overdueMillis: number;
  readonly needsIsr: boolean;
  /** The response's last packet, or its first if it was cut short. */
  readonly responseEnd: PacketPosition;
  /** The request on which the server itself spent at least 1 s: this one, or else an earlier one behind which it queued. */
  readonly blamedRequest: RequestInfo | null;
}

/** An exchange that may make one side close the connection: a Produce with acks=0, or a response that may be too large for the client. */
type CloseTrigger = { readonly request: RequestInfo } & (
  | {
      readonly kind: 'acks-0';
      readonly topics: readonly string[];
      readonly bytes: number;
      /** The number of such requests before this one on the connection, and the size of the largest. */
      readonly earlierCount: number;
      readonly largestEarlierBytes: number;
    }
  | {
      readonly kind: 'large-response';
      readonly at: PacketPosition;
      readonly bytes: number;
      readonly maxBytes: number | null;
      /** The response was cut short. */
      readonly isCut: boolean;
    }
);

interface TlsGroup {
  /** The facts of the group's first connection that ended. */
  readonly facts: TlsFacts;
  connections: number;
  decrypted: number;
  /** When the latest connection began. */
  last: PacketPosition;
  /** Some connection came from another client host than that of `facts`. */
  hasOtherHosts: boolean;
}

/** A secret that was sent in plaintext. */
export interface Exposure extends SecretField {
  readonly first: PacketPosition;
  readonly apiName: string;
  readonly client: Client;
  /** Read this only once the capture has been read: after a SASL login without Kafka headers, the principal becomes known later than the secret. */
  readonly sender: { readonly principal?: string | null };
}

/** A request whose response came after that of a later request. */
interface Overtaken {
  readonly request: RequestInfo;
  readonly correlationId: number;
}

/** A request that the server answered with another correlation id. */
export interface WrongId {
  readonly request: RequestInfo;
  readonly correlationId: number;
  readonly responseId: number;
}

/** A request or response that violates its schema or its size prefix. */
export interface MalformedMessage {
  readonly request: RequestInfo;
  readonly side: 'request' | 'response';
  readonly apiVersion: number;
  /** See `faultPlaceText`. */
  readonly fault: string;
  /** Its body is valid, and is followed only by zeros. */
  readonly isPadded: boolean;
  /** The capture lacks earlier bytes of the connection. */
  readonly mayFollowLoss: boolean;
  /** As of the connection's latest exchange, not this one. */
  readonly connectionState: {
    readonly connection: { readonly repeatsIds?: boolean };
    readonly lastResponseAt: PacketPosition | null;
    readonly hasGap: boolean;
  };
}

type ForeignConnection = Pick<NotKafkaRow, 'client' | 'server' | 'protocol'> & {
  readonly at: PacketPosition;
  readonly mistake?: FirstRequestMistake | undefined;
};

const textLengthOf = ({ request }: { readonly request: RequestInfo }) => senderTextLength(request);

/** What happened on connections, besides the contents of messages. */
export class Connections extends Store {
  /** The results of the TCP analysis. This empty stand-in is replaced if the command runs that analysis. */
  watched: WatchedConnections = {
    facts: () => Iterator.from([]),
    paths: () => [],
    stalls: () => [],
    pauses: () => [],
    pausesBetweenCaptures: () => [],
    transitTime: () => null,
    clockOffsets: () => [],
    openMeter: null,
    timesReply: null,
    dropObserver: null,
    dropped: 0,
  };

  /** Kafka connections that began before the capture. */
  withoutBeginning = 0;
  readonly holes = new Holes(this.limits);
  /** The first and the latest request in each capture, by its index. */
  readonly captureSpans: { first: PacketPosition; last: PacketPosition }[] = [];

  readonly unanswered = this.list<Unanswered>('unanswered requests', MAX_CONNECTION_EVENTS, textLengthOf);
  readonly late = this.list<LateResponse>('late responses', MAX_CONNECTION_EVENTS, textLengthOf);
  /** Maps the first and last packet of a response to the first packet of its request, for exchanges over {@link QUICK_MILLIS}. */
  readonly requestOfSlowResponse = new WeakMap<PacketTime, PacketTime>();
  readonly overtaken = this.list<Overtaken>('responses out of order', MAX_SUMMARY_ROWS, textLengthOf);
  /** These requests are not in {@link unanswered}, since the server did respond. */
  readonly wrongIds = this.list<WrongId>('responses with a wrong correlation id', MAX_SUMMARY_ROWS, textLengthOf);
  readonly malformed = this.list<MalformedMessage>('malformed messages', MAX_SUMMARY_ROWS, textLengthOf);
  /** The latest possible trigger of a close on each connection, by stream number. */
  readonly closeTriggers = this.map<number, CloseTrigger>(
    'last requests of connections',
    MAX_CONNECTION_EVENTS,
    (each) => textLengthOf(each) + ('topics' in each ? textLength(...each.topics) : 0),
  );

  readonly foreign = this.list<ForeignConnection>('connections that are not Kafka', MAX_CONNECTION_EVENTS);
  /** TLS connections, grouped by listener and by the outcome of their handshakes: see {@link tlsKey}. */
  readonly tls = this.map<string, TlsGroup>('TLS listeners', MAX_SUMMARY_ROWS);
  readonly exposures = this.list<Exposure>('exposed secrets', MAX_CONNECTION_EVENTS, ({ key, client }) => textLength(key, client.id));

  recordTlsConnection(facts: TlsFacts): void {
    const group = this.tls.ensure(tlsKey(facts), () => ({ facts, connections: 0, decrypted: 0, last: facts.first, hasOtherHosts: false }));
    group.connections++;
    if (isAfter(facts.first, group.last)) group.last = facts.first;
    group.hasOtherHosts ||= hostOf(facts.client) !== hostOf(group.facts.client);
    if (facts.decrypted) group.decrypted++;
  }
}

export function tlsKey({ server, serverName, version, cipher, certificate, reason, alert }: TlsFacts): string {
  return JSON.stringify([server, serverName, version, cipher, certificate, reason, alert?.from, alert?.name]);
}
