import type { DiagnosticRecord, SummaryRecord } from '../contract/records.ts';
import type { FilterOptions } from '../filters/filter-options.ts';

/** How far reading has come. */
export interface Progress {
  /** Read so far, of all captures. */
  readonly packets: number;
  /** Taken so far from files and streams: compressed bytes where they are compressed, so that a file's size is the end. */
  readonly inputBytes: number;
}

/** What every function that reads captures may be told. An unknown setting gives a process warning. */
export interface ReadSettings {
  /** Which exchanges, in the words of the command line's options. */
  readonly filter?: FilterOptions;
  /** Give pseudonyms for names, addresses and values, as `--redact` does. A string is a key, which gives the same pseudonyms each time. */
  readonly redact?: boolean | string | undefined;
  /** Give sensitive values. SASL tokens are never given. */
  readonly showSecrets?: boolean;
  /** Frames that claim more bytes are given up; 100 MiB where not given, Kafka's own limit. */
  readonly maxFrameBytes?: number;
  /** Paths of key logs to decrypt TLS with. Secrets that a pcapng holds are used without asking. */
  readonly keyLogs?: readonly string[];
  /** Ends the reading and closes the files when it is aborted; what was asked for then rejects with its reason. */
  readonly signal?: AbortSignal;
  /** Called with each diagnostic: what was lost, skipped, cut or suspicious. What it throws ends the reading. */
  readonly onDiagnostic?: (diagnostic: DiagnosticRecord) => void;
  /** Called after each read of at most 256 KiB. What it throws ends the reading. */
  readonly onProgress?: (progress: Progress) => void;
  /** Called once, when all was read, with what was read, found and lost. Not called where reading ended early. */
  readonly onSummary?: (summary: SummaryRecord) => void;
}
