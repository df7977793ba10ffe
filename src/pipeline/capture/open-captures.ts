import { type CaptureInput, isFile } from '../../base/platform/open-source.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import { MERGED_READ_BYTES } from '../../limits.ts';
import { MergedCapture } from './merged-capture.ts';
import { MergedReader } from './merged-reader.ts';
import { type OpenOptions, openCapture } from './open-capture.ts';
import type { SecretsSink } from './pcapng-reader.ts';
import type { CaptureReader } from './record-reader.ts';

const silent: DiagnosticSink = { report() {} };

/**
 * Opens captures, to be read as one: packets in the order of time, those of each capture in its own order even where its times go backwards,
 * those without a time right behind the one before them, and at the same time those of the capture named first. One capture is read as it is.
 * A capture that can't be opened is reported as `capture-unreadable`, and the others are read all the same.
 *
 * Each file of several is looked into for its first time, closed, and opened again when the others have come to that time: hundreds of
 * rotated files cost the memory and descriptors of those that overlap.
 */
export async function openCaptures(
  inputs: readonly CaptureInput[],
  diagnostics: DiagnosticSink,
  onSource: OpenOptions['onSource'] = () => {},
  secrets?: SecretsSink,
): Promise<CaptureReader> {
  const options = {
    onSource,
    ...(inputs.length > 1 ? { readBytes: MERGED_READ_BYTES } : {}),
    ...(secrets === undefined ? {} : { secrets }),
  };
  const open = (one: MergedCapture, sink = diagnostics) =>
    openOrReport(inputs[one.capture] as CaptureInput, { capture: one.capture, diagnostics: sink, ...options }, diagnostics);
  const merged = inputs.map((_, capture) => new MergedCapture(capture));
  const [only] = merged;
  if (merged.length === 1 && only !== undefined) return (await open(only)) ?? new MergedReader([], 0, open);

  const readable: MergedCapture[] = [];
  let inputBytes: number | undefined = 0;
  for (const one of merged) {
    const input = inputs[one.capture] as CaptureInput;
    if (input === '-' && inputs.indexOf('-') < one.capture) {
      diagnostics.report({ code: 'capture-unreadable', message: 'standard input can be read only once', capture: one.capture });
      continue;
    }
    const reopens = await isFile(input);
    const reader = await open(one, reopens ? silent : diagnostics);
    if (reader === null) continue;
    readable.push(one);
    inputBytes = inputBytes === undefined || reader.inputBytes === undefined ? undefined : inputBytes + reader.inputBytes;
    const hasPacket = await one.begin(reader);
    if (reopens) await reader.close();
    else [one.reader, one.ready] = [reader, hasPacket];
  }
  return new MergedReader(readable, inputBytes, open);
}

async function openOrReport(input: CaptureInput, options: OpenOptions, diagnostics: DiagnosticSink): Promise<CaptureReader | null> {
  try {
    return await openCapture(input, options);
  } catch (error) {
    if (!(error instanceof CaptureError)) throw error;
    diagnostics.report({ code: 'capture-unreadable', message: error.reason, problem: error.problem, capture: options.capture });
    return null;
  }
}
