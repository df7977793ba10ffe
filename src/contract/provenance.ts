import type { Count } from './scalars.ts';

/** What made an output, and from which input. */
export interface Provenance {
  /**
   * The version of kafka-dissect.
   * @added
   */
  readonly version: string;
  /**
   * The captures, in the order in which they were given. An archive is one file.
   * @added
   */
  readonly files: readonly CaptureFile[];
  /**
   * The filter options, such as `--topic orders --since 18:15`; null if there are none. With `--redact`, names and addresses are placeholders.
   * @added
   */
  readonly filter: string | null;
}

/** One input of a run. */
export interface CaptureFile {
  /** The path as given, `-` for standard input, or the name of an interface or stream. With `--redact`, a path has no folders. */
  readonly name: string;
  /** The size when reading began, before decompression; null for a stream, an interface or a missing file. */
  readonly bytes: Count | null;
}
