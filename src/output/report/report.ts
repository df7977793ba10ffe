// The data of the HTML report, whose views are in src/report. This folder samples the exchanges (exchange-sample.ts), removes secrets and
// records from their frames (visible-frame.ts), assembles the data (report-data.ts), and decodes a stored frame for display
// (message-view.ts).

import type { SummaryRecord } from '../../contract/records.ts';
import type { ReportSteps } from '../../contract/step-row.ts';
import type { DecodeError } from '../../protocol/decode/decoded.ts';
import type { Section } from '../../wording/description.ts';
import type { LinkedText, PageContent, ReportAnalysis, SubjectKey, SubjectPage } from '../../wording/report.ts';
import type { HiddenProblems } from '../../wording/verdict.ts';
import { safeText } from '../safe-text.ts';
import type { BodySection } from './body-sections.ts';

/** All data that the HTML report shows. Its strings have no control characters. */
export interface Report extends ReportAnalysis, ReportSteps {
  /** The most important first. */
  readonly pages: readonly SubjectPage[];
  /** The blocks of topics and of configs that `summary` prints. A section without anything to show is absent. */
  readonly body: readonly BodySection[];
  /** The table of `describe`, if there are more resources than `body` lists. */
  readonly overrides: Section<LinkedText> | null;
  /** The captures' names, without their folders. In a redacted report they are `capture 1`, `capture 2` and so on. */
  readonly files: readonly string[];
  /** The SHA-256 of each of `files`, in hex. Null or missing where it was not calculated, as for a pipe or in the browser. */
  readonly checksums: readonly (string | null)[];
  /** The arguments with which a command reads the same input. Null if the input can't be read again, or the report is redacted. */
  readonly inputArguments: readonly string[] | null;
  readonly isRedacted: boolean;
  /** The filter's options, or that nothing matches them. Null without a filter. */
  readonly filterNote: string | null;
  readonly hiddenProblems: HiddenProblems;
  /** Reasons why the report doesn't cover the whole input. */
  readonly caveats: readonly string[];
  /** What could not be read, unless a finding says it. The advice depends on whether the command or the browser read the captures. */
  readonly unreadNotes: readonly string[];
  readonly record: SummaryRecord;
  /** In order of time. */
  readonly exchanges: readonly ListedExchange[];
  /** The number of all exchanges, including those that the report has no room for. */
  readonly exchangeCount: number;
  /** The ids of the exchanges that findings and changes cite as evidence, by `packetKey`. */
  readonly proofs: Readonly<Record<string, string>>;
  readonly frames: readonly StoredFrame[];
  /** For the search: each distinct list of the configs of a resource, and of the resources of a frame with configs. */
  readonly configLists: readonly (readonly IndexedConfig[])[];
  readonly resourceLists: readonly (readonly IndexedResource[])[];
  /** Each distinct list of the topics and groups that a frame names. */
  readonly subjectLists: readonly (readonly SubjectKey[])[];
}

/** The value is absent if the message has none, or if it is secret or very long. */
export type IndexedConfig = readonly [key: string, value?: string];

/** `configList` is an index into {@link Report.configLists}. */
export type IndexedResource = readonly [name: string, configList: number];

/** A report, and the concatenated bytes of its frames. */
export interface ReportData {
  readonly report: Report;
  readonly bytes: Uint8Array;
}

export interface ExchangeLine {
  readonly id: string;
  readonly api: string;
  readonly version: number;
  readonly time: string | null;
  /** How far the clock of its source is ahead of the time axis, if the clocks were aligned. */
  readonly shiftMs?: number;
  readonly latencyMs: number | null;
  readonly client: string;
  readonly clientId: string | null;
  readonly principal: string | null;
  readonly server: string;
  readonly correlationId: number;
  /** The request and its result, in a few words. */
  readonly subject: string;
  readonly result: string;
  readonly isBad: boolean;
  /** The first packet of the request, and the last of the response. */
  readonly first: FilePacket;
  readonly last: FilePacket | null;
}

export type FilePacket = readonly [file: number, packet: number];

/** `request` and `response` are indexes into {@link Report.frames}. */
export interface ListedExchange extends ExchangeLine {
  /** Null if the capture has only the response. The client id is then unknown, and `time` and `first` are those of the response. */
  readonly request: number | null;
  readonly response: number | null;
}

/** The metadata needed to decode a frame that is stored without its hidden bytes (secrets and records). */
export interface StoredFrameFacts {
  readonly apiKey: number;
  readonly version: number;
  /** The value of the size prefix. */
  readonly size: number;
  /** Visible and hidden bytes together. */
  readonly length: number;
  /** In ascending order. */
  readonly hidden: readonly ByteRange[];
  /** Present if no schema fits the original frame. */
  readonly isUndecoded?: boolean;
  /** Where decoding of the original frame stopped. Without the hidden bytes it might stop elsewhere. */
  readonly error: DecodeError | null;
  /** Why the frame is shorter than its size. */
  readonly missing: string | null;
  /** As in a `DecodedExchange`. */
  readonly brokerDefaults?: readonly number[];
}

export type ByteRange = readonly [start: number, end: number];

export interface StoredFrame extends StoredFrameFacts {
  /** Where its visible bytes are in {@link ReportData.bytes}. */
  readonly stored: ByteRange;
  /** An index into {@link Report.resourceLists}; absent if the API has no configs. */
  readonly resourceList?: number;
  /** An index into {@link Report.subjectLists}. */
  readonly subjectList: number;
}

/** The content of a subject's page, without control characters; null if the report has no room for it. */
export function contentOf({ content }: SubjectPage): PageContent | null {
  return content === null ? null : (JSON.parse(content, withSafeText) as PageContent);
}

/** For `JSON.parse` and `JSON.stringify`. */
export function withSafeText(_key: string, value: unknown): unknown {
  return typeof value === 'string' ? safeText(value) : value;
}

/** Writes a report into the empty HTML page. `packed` has the data as gzip in base64, which has no character that could end an HTML element. */
export type FillReport = (empty: string, report: Report, packed: Readonly<Record<keyof ReportData, string>>) => string;
