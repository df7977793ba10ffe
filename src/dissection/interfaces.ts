import type { CaptureInput } from '../base/platform/open-source.ts';
import type { Diagnostic } from '../diagnostics.ts';
import type { PacketPosition, PacketTime } from '../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { ExchangeSink, KafkaConnection, TrafficSink } from '../pipeline/kafka/exchange.ts';
import type { DnsSink } from '../pipeline/net/packet-decoder.ts';
import type { WatchedConnections } from '../pipeline/tcp/connection-facts.ts';
import type { TlsFacts } from '../pipeline/tls/tls-facts.ts';

export type { CaptureInput };

/** What to read and how. */
export interface DissectOptions {
  readonly captures: readonly CaptureInput[];
  /** Frames that claim more are given up; {@link MAX_FRAME_BYTES} by default. */
  readonly maxFrameBytes: number;
  /**
   * Called each time before waiting for input, when everything that could be said so far has been said: the moment to flush, so that
   * a live reader sees each exchange at once. Reading goes on once what it returns is fulfilled.
   */
  readonly onWait?: () => void | Promise<void>;
  /** Paths of TLS key logs. Beside captures that are no files, which come live, they are read on as they grow. */
  readonly keyLogs?: readonly string[];
  /** Leave the secrets in error messages that repeat them. */
  readonly showSecrets?: boolean | undefined;
  /** APIs whose exchanges are printed, of whatever version; DescribeConfigs alone where not given. */
  readonly apis?: ReadonlySet<number> | 'all';
  /** Reading stops at once when so many exchanges were printed; what is open then is let go. */
  readonly maxExchanges?: number;
  /** Chooses what is printed; everything is where there is none. */
  readonly filter?: ExchangeFilter;
  /** Read and count what lies behind the filter's span of time too: programs that use the library have always been told of all that a capture holds. */
  readonly countsAll?: boolean;
  /** Read files ahead for the name of a topic id that has none yet. A filter by topic name does so in any case. */
  readonly namesTopics?: boolean | undefined;
  /** Called when reading ahead begins. Without it, only messages name topic ids. */
  readonly loadTopicNamer?: () => Promise<TopicNamer>;
  /** Sees all traffic; nothing beyond the exchanges is looked at where there is none. */
  readonly observer?: TrafficObserver;
}

/** A span of time that is asked for. `start` is the first packet that has a time; positions are borrowed. */
export interface AskedTime {
  has(at: PacketTime, start: PacketPosition | null): boolean;
  /** How far a packet lies behind its end, in nanoseconds: negative before it, NaN where a time is missing. */
  nanosBehind(at: PacketTime, start: PacketPosition | null): number;
}

/** The part of a filter that depends on the names of topic ids. */
export interface TopicFilter {
  /** Whether it asks for a name or a pattern, which an id alone can't be compared with. */
  readonly needsNames: boolean;
  /** Says how many exchanges were left out for want of a name; null if none were. */
  unjudged(nameOf: (id: string) => string | null): Diagnostic | null;
}

/** Infers the names of topic ids from the traffic that is read ahead. */
export interface TopicNamer {
  readonly observer: TrafficObserver;
  /** To be called at the end of the captures: until then, later traffic may contradict an inferred name. */
  names(): Iterable<{ readonly id: string; readonly name: string }>;
}

/** Chooses exchanges, and what of them is printed. */
export interface ExchangeFilter {
  /** Exchanges that begin at other times are never chosen; null or absent where any time will do. */
  readonly window?: AskedTime | null;
  readonly topics?: TopicFilter | null;
  /** The exchange, or as much of it as is asked for; null if it isn't asked for. */
  apply(exchange: DecodedExchange): DecodedExchange | null;
  /** Whether exchanges of a connection may be chosen. Any may where this is absent. */
  admitsConnection?(connection: KafkaConnection): boolean;
}

/** Learns from what goes on beside the exchanges that are printed. */
export interface TrafficObserver extends TrafficSink, DnsSink, Pick<ExchangeSink, 'closed'> {
  /** The APIs whose exchanges it takes. Of records it may get the batch headers only (`Frame.omittedBytes`), except of the metadata log. */
  readonly apis: ReadonlySet<number>;
  /** Whether it takes those exchanges too by which KRaft's metadata log is fetched. */
  readonly followsMetadataLog?: boolean;
  /** Whether it can read huge DescribeConfigs responses as decode/folded.ts leaves them. They must not be printed then. */
  readonly foldsConfigs?: boolean;
  /** Whether it wants both connections where the capture has one twice, before and after NAT or a proxy. */
  readonly tellsTwinsApart?: boolean;
  /** A connection is a proxy's leg to the broker, whose requests are told of its twin instead. */
  forwarded?(connection: KafkaConnection): void;
  /** The first packet that has a time, before anything that it brings. Kept. */
  begins?(start: PacketPosition): void;
  /** An exchange of these APIs, in the order of completion; it counts nowhere, and its number is 0 unless it is printed too. Borrowed. */
  exchange(exchange: DecodedExchange): void;
  /** Called once, before the first packet. Kept. */
  watchConnections?(connections: WatchedConnections): void;
  /** What was seen of a TLS connection, once it ended or was given up. Kept. */
  tls?(facts: TlsFacts): void;
}

/** Takes decoded exchanges in the order of printing. What it throws ends the dissection. */
export interface DecodedExchangeSink extends Pick<ExchangeSink, 'closed'> {
  exchange(exchange: DecodedExchange): void;
}

/** What a dissection has read and found so far. */
export interface Totals {
  readonly packets: number;
  /** Bytes of the captures read, decompressed. */
  readonly bytes: number;
  /** Bytes taken from the files and streams themselves: fewer than `bytes` where they are compressed. */
  readonly inputBytes: number;
  /** What lies in the span of time that is asked for; null where all is. */
  readonly window: Pick<Totals, 'packets' | 'bytes' | 'frames'> | null;
  /** The packets with the earliest and the latest time, in that span if there is one; null while none has a time. */
  readonly first: PacketPosition | null;
  readonly last: PacketPosition | null;
  /** TCP connections by what they speak; those before the span too, since they may go on in it. */
  readonly connections: { readonly kafka: number; readonly tls: number; readonly other: number };
  /** Kafka frames of all APIs. */
  readonly frames: { readonly requests: number; readonly responses: number };
  /** API keys of all requests, printed or not. */
  readonly apis: ReadonlySet<number>;
  /** Exchanges printed, by status. */
  readonly exchanges: { readonly complete: number; readonly partial: number; readonly unanswered: number };
  /** Exchanges that the filter kept back. */
  readonly filteredOut: number;
}

/** A running dissection, as the command line drives it. */
export interface RunningDissection {
  /**
   * Reads the captures to their end. Diagnostics, unreadable captures among them, go to the diagnostics; only a bug and whatever a sink throws
   * reject.
   */
  run(): Promise<void>;
  /** Asks to finish early: what is open is closed as at the end of the capture, then `run` resolves, a read that waits notwithstanding. */
  stop(): void;
  readonly totals: Totals;
  /** The packet at work, to say where a bug struck; null before the first. */
  readonly position: PacketPosition | null;
}
