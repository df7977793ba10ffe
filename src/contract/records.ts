import type { CaptureProblem, DiagnosticCode, Severity, Side } from '../diagnostics.ts';
import type { KafkaConnection, Reason, Status } from '../pipeline/kafka/exchange.ts';
import type { DecodeError } from '../protocol/decode/decoded.ts';
import type { StructValue } from '../protocol/decode/values.ts';
import type { Count, Integer, Time } from './scalars.ts';

/** How a connection was encrypted. */
export type Encryption = NonNullable<KafkaConnection['tls']>;

/** Version of the records' form; a major one of this package's may raise it. */
export const SCHEMA_VERSION = 1;

/** Where a frame stands in its capture. */
export interface FrameRecord {
  /** Number from 1, as Wireshark counts, of the packet with the first byte. */
  readonly packet: Count;
  /** Packet that completed the frame; null if it never ended. */
  readonly lastPacket: Count | null;
  /** UTC, of the packet with the first byte; null where the capture has no times. */
  readonly time: Time | null;
  /** Without the size prefix. */
  readonly bytes: Integer;
  /** Offset of the size prefix in its direction, counted from the first byte seen. */
  readonly streamOffset: Count;
  /** Capture of `packet`, where it isn't the record's. */
  readonly capture?: string;
  /** Capture of `lastPacket`, where it isn't that of `packet`. */
  readonly lastCapture?: string;
}

/** What a request waited for before the broker began with it: part of the latency, and not the broker's. */
export interface WaitedRecord {
  readonly ms: number;
  /** Name of the API of the request ahead of it on the connection. */
  readonly behind: string;
  /** The part of it during which a quota throttled the connection; absent where none did. */
  readonly mutedMs?: number;
}

/** Why and where decoding stopped. */
export interface ErrorRecord {
  readonly side: 'request' | 'response';
  readonly code: DecodeError['code'];
  readonly message: string;
  /** In the frame, counted from its size prefix. */
  readonly offset: Count;
  /** `results[0].configs[12].name` */
  readonly path: string;
}

/** A tagged field that this version of the message doesn't have. */
export interface UnknownTagRecord {
  readonly side: 'request' | 'response';
  /** Of the struct that holds it; empty for the body itself. */
  readonly path: string;
  readonly tag: Count;
  readonly hex: string;
}

/** A request that one broker forwards to another in an Envelope, and its answer. */
export interface ForwardedRecord {
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly apiVersion: Integer;
  readonly correlationId: Integer;
  readonly clientId: string | null;
  /** `User:alice`; null where the envelope doesn't say. */
  readonly principal: string | null;
  /** Null where the envelope has none. */
  readonly clientAddress: string | null;
  /** Null where they aren't there, or have no schema. */
  readonly request: StructValue | null;
  readonly response: StructValue | null;
}

/** What may be told of an authentication. */
export interface SaslRecord {
  /** Null where the SaslHandshake isn't in the capture. */
  readonly mechanism: string | null;
  /** As PLAIN and SCRAM send it in plain text, else null. */
  readonly user: string | null;
}

/** One exchange. A line of NDJSON has the same members, in this order. */
export interface ExchangeRecord {
  readonly type: 'exchange';
  readonly schemaVersion: typeof SCHEMA_VERSION;
  readonly status: Status;
  /** Present unless the exchange is complete. */
  readonly reason?: Reason;
  /** From 1, in the order of printing without filters. */
  readonly number: Count;
  /**
   * A stable id, independent of other captures and of filters; `show` takes it.
   * @pattern ^[a-z][a-z0-9]{15}$
   * @added
   */
  readonly id: string;
  /** Path as given, `-` for standard input. */
  readonly capture: string;
  /** UTC, of the packet with the request's first byte; null where the capture has no times. */
  readonly time: Time | null;
  /** From the request's last byte to the response's last byte; null if not known, negative where they were recorded in the wrong order. */
  readonly latencyMs: number | null;
  /** Only where it is a millisecond or more. */
  readonly waited?: WaitedRecord;
  /** As Wireshark counts `tcp.stream`. */
  readonly stream: Count;
  /** `192.0.2.1:51234`, `[2001:db8::1]:51234` */
  readonly client: string;
  readonly server: string;
  /** The original client, from the PROXY protocol header of a load balancer. */
  readonly proxiedFor?: string;
  /** Where the connection was decrypted. */
  readonly tls?: Encryption;
  readonly apiKey: Integer;
  readonly apiName: string;
  readonly apiVersion: Integer;
  readonly correlationId: Integer;
  readonly clientId: string | null;
  readonly requestFrame: FrameRecord;
  readonly responseFrame: FrameRecord | null;
  /** Kafka's own JSON for the message, with the names of coded members beside them. */
  readonly request: StructValue | null;
  readonly response: StructValue | null;
  /** What an Envelope forwards. */
  readonly forwarded?: ForwardedRecord;
  /** Of a SaslAuthenticate: who authenticates, and how. */
  readonly sasl?: SaslRecord;
  /** Configs that `--key` and `--non-default` kept back of this exchange, where there are any. */
  readonly configsLeftOut?: Count;
  readonly error?: ErrorRecord;
  readonly unknownTags?: readonly UnknownTagRecord[];
}

/** One diagnostic about a capture; members that aren't known are absent. */
export interface DiagnosticRecord {
  readonly type: 'diagnostic';
  readonly severity: Severity;
  readonly code: DiagnosticCode;
  readonly message: string;
  /** Why a capture isn't read, or not to its end. */
  readonly problem?: CaptureProblem;
  readonly capture?: string;
  readonly packet?: Count;
  /** When that packet was captured. */
  readonly time?: Time;
  readonly fileOffset?: Count;
  readonly stream?: Count;
  readonly side?: Side;
  readonly streamOffset?: Count;
  readonly path?: string;
  /** Bytes lost or concerned. */
  readonly bytes?: Count;
  /** Number of occurrences, 1 if absent. */
  readonly count?: Count;
}

/** What a run read and found, and what it lost. */
export interface SummaryRecord {
  readonly type: 'summary';
  readonly packets: Count;
  /** Of the captures, decompressed. */
  readonly bytes: Count;
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  readonly connections: { readonly kafka: Count; readonly tls: Count; readonly other: Count };
  readonly frames: { readonly requests: Count; readonly responses: Count };
  readonly exchanges: { readonly complete: Count; readonly partial: Count; readonly unanswered: Count };
  /** Exchanges that filters left out, where there are any. */
  readonly filteredOut?: Count;
  /** Everything skipped, cut or missing, by diagnostic code. */
  readonly lost: Losses;
}

/** What was lost under one diagnostic code. */
export interface Loss {
  readonly count: Count;
  /** 0 where no bytes are concerned, or their number is unknown. */
  readonly bytes: Count;
  /** The part of it that was in flight when the capture began or ended; absent if there is none. */
  readonly atEdges?: { readonly count: Count; readonly bytes: Count };
}

/** Losses by diagnostic code. */
export type Losses = Readonly<Partial<Record<DiagnosticCode, Loss>>>;
