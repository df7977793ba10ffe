import type { DiagnosticRecord, SummaryRecord } from '../contract/records.ts';
import type { UnseenRow } from '../contract/rows.ts';
import type { FilterOptions } from '../filters/filter-options.ts';

/** The progress of reading. */
export interface Progress {
  /** The packets read so far, from all captures. */
  readonly packets: number;
  /** The bytes read so far from files and streams. Compressed input counts before decompression, so this ends at the files' total size. */
  readonly inputBytes: number;
}

/** The settings of every function that reads captures. An unknown setting causes a process warning. */
export interface ReadSettings {
  /** Selects exchanges, in the syntax of the command-line options. */
  readonly filter?: FilterOptions;
  /** Replace names, addresses and values with pseudonyms, as `--redact` does. A string is a key: the same key gives the same pseudonyms. */
  readonly redact?: boolean | string | undefined;
  /** Include sensitive values. SASL tokens are never included. */
  readonly showSecrets?: boolean;
  /** Frames with a larger size prefix are not read. The default is 100 MiB, Kafka's own limit. */
  readonly maxFrameBytes?: number;
  /** Paths of key logs to decrypt TLS with. Secrets embedded in a pcapng file are used automatically. */
  readonly keyLogs?: readonly string[];
  /** Aborting it stops reading and closes the files. The pending promise or iteration then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Called with each diagnostic: data that was lost, skipped, truncated or suspicious. If it throws, reading stops. */
  readonly onDiagnostic?: (diagnostic: DiagnosticRecord) => void;
  /** Called after each read of at most 256 KiB. If it throws, reading stops. */
  readonly onProgress?: (progress: Progress) => void;
  /** Called once at the end, with the totals of what was read, found and lost. Not called if reading stopped early. */
  readonly onSummary?: (summary: SummaryRecord) => void;
}

/** The settings of `timeline`, which `diff` has too. */
export interface TimelineSettings extends ReadSettings {
  /** Called after reading, with each reason why the result may be incomplete. */
  readonly onUnseen?: (reason: UnseenRow) => void;
}
