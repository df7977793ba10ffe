import { pluralize } from '../../base/text/quantities.ts';
import { DIAGNOSTICS_SHOWN_PER_CODE } from '../../limits.ts';
import { frameNotes, frameTitle, newerVersionNote } from '../../output/frame-notes.ts';
import { NdjsonPrinter } from '../../output/ndjson/ndjson.ts';
import { TreePrinter } from '../../output/tree/tree.ts';
import { FrameReader, type UnknownBytes } from '../../paste/frame-reader.ts';
import { isWhole } from '../../paste/pasted-frame.ts';
import { MessageContext } from '../../protocol/decode/message-context.ts';
import { wrongChecksums } from '../../protocol/decode/records/wrong-checksums.ts';
import { messages } from '../../protocol/schema/generated/messages.ts';
import { Schemas } from '../../protocol/schema/schemas.ts';
import { chosenFormat } from '../arguments/chosen-format.ts';
import { chosenSide } from '../arguments/chosen-side.ts';
import type { Arguments } from '../arguments/command.ts';
import type { decodeOptions } from '../arguments/options.ts';
import { ExitCode } from '../exit-code.ts';
import { StdoutWriter } from '../io/stdout-writer.ts';
import type { Streams } from '../io/streams.ts';
import { treeOptions } from '../print/printer.ts';
import { wrapped } from '../run/closing-text.ts';
import { InputError } from '../run/input-error.ts';
import { readPastes } from '../run/pastes.ts';
import { noteText } from '../run/reporter.ts';
import { UsageError } from '../usage-error.ts';

/** If more APIs than this fit a response, it is too short to identify, and none is suggested. */
const MAX_SUGGESTED_APIS = 6;

/** `decode`: prints frames that are given without a capture. */
export async function run(parsed: Arguments<typeof decodeOptions>, streams: Streams): Promise<ExitCode> {
  const { api: apiKey, apiVersion, ...printing } = parsed;
  if (apiVersion !== undefined && apiKey === undefined) throw new UsageError('--api-version needs --api: a request names its own version');
  const writer = new StdoutWriter(streams.stdout);
  const style = { ...(await treeOptions(printing, streams)), hex: true, captures: [] };
  const printer = new (chosenFormat(printing, streams, 'tree') === 'tree' ? TreePrinter : NdjsonPrinter)(writer.buffer, style);
  const { pieces, shortened, notes, failure } = await readPastes(parsed.inputs, streams);
  if (!parsed.noPager) streams.allowPager();
  if (failure) streams.stderr(noteText([`error: ${failure}`]), true);
  const note = (text: string) => {
    writer.flush();
    if (!parsed.quiet) streams.stderr(noteText(wrapped([text], streams.errorTerminal?.columns || Number.POSITIVE_INFINITY)));
  };
  notes.forEach(note);

  const schemas = new Schemas();
  schemas.add(messages);
  const context = new MessageContext();
  const side = chosenSide(parsed);
  let number = 0;
  let isLossy = false;
  let hasNotedNewerVersion = false;
  let unknown: { readonly text: string; laterBytes: number } | undefined;
  for (const frame of new FrameReader(schemas, { side, apiKey, apiVersion, showSecrets: parsed.showSecrets }).read(pieces, shortened)) {
    if ('offset' in frame) {
      if (unknown === undefined) unknown = { text: unknownText(frame, side), laterBytes: 0 };
      else unknown.laterBytes += frame.length;
      continue;
    }
    const problems = new Set<string>();
    const report = (problem: string, offset: number | null) => {
      if (problems.size < DIAGNOSTICS_SHOWN_PER_CODE)
        problems.add(offset === null ? problem : `record batch at offset ${offset}: ${problem}`);
    };
    context.report = (_, problem, offset) => report(problem, offset);
    if (frame.decoded !== null) context.learn(frame.decoded);
    printer.frame(frame, context);
    if (frame.decoded !== null) for (const { problem, offset } of wrongChecksums(frame.decoded, context)) report(problem, offset);
    writer.recordEnded();
    number++;
    isLossy ||= !isWhole(frame) || problems.size > 0;
    const versionNote: string = hasNotedNewerVersion ? '' : newerVersionNote(frame);
    hasNotedNewerVersion ||= versionNote !== '';
    for (const text of [versionNote, frameNotes(frame), ...problems])
      if (text !== '') note(`frame ${number}, ${frameTitle(frame)}: ${text}`);
  }
  writer.flush();
  const later = unknown?.laterBytes ? `  Nor could ${pluralize(unknown.laterBytes, 'later byte')} be decoded.` : '';
  if (unknown) throw new InputError([unknown.text, later].filter(Boolean).join('\n'));
  if (failure) return ExitCode.unreadable;
  return isLossy && parsed.strict ? ExitCode.lossy : ExitCode.ok;
}

function unknownText({ offset, length, mayBeToken, fittingApis }: UnknownBytes, side: 'request' | 'response' | undefined): string {
  const where = `${pluralize(length, 'byte')} at offset ${offset}`;
  if (mayBeToken) return `${where}: not a Kafka message. This may be a SASL token, so it is not shown.`;
  const apis = fittingApis();
  const causes = {
    request: 'no request header with a known API key',
    response: 'the API of this response is unknown',
    either: 'not a request, nor a response with the correlation id of an earlier request',
  };
  const lines = [
    `${where}: ${causes[side ?? 'either']}`,
    `A response needs its request before it, or --response --api ${apis.length === 1 ? apis[0] : 'NAME'}.`,
    apis.length > 1 && apis.length <= MAX_SUGGESTED_APIS && `These APIs fit: ${apis.join(', ')}.`,
    apis.length === 0 && side === undefined && '--request shows a malformed request as far as it goes.',
  ];
  return lines.filter(Boolean).join('\n  ');
}
