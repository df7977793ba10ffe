import { diagnosticRecord } from '../../contract/diagnostic-record.ts';
import { forwardedHead, recordHead, recordTail } from '../../contract/exchange-members.ts';
import type { RecordOptions } from '../../contract/exchange-record.ts';
import { frameHead } from '../../contract/frame-line.ts';
import type { DiagnosticRecord, SummaryRecord } from '../../contract/records.ts';
import type { Diagnostic, DiagnosticSink } from '../../diagnostics.ts';
import type { PastedFrame } from '../../paste/pasted-frame.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import type { Forwarded } from '../../protocol/decode/forwarded.ts';
import type { MessageContext } from '../../protocol/decode/message-context.ts';
import { secretEntries } from '../../protocol/decode/secrets.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { safeJson } from '../safe-text.ts';
import { JsonBody } from './json-body.ts';
import { appendMembers, openObject } from './value-json.ts';

/**
 * Appends records to a buffer as NDJSON. Every line is valid JSON and safe to print on a terminal, whatever was on the wire: control and
 * bidi characters are escaped.
 */
export class NdjsonPrinter implements DiagnosticSink {
  readonly #out: ByteBuffer;
  readonly #bodies: JsonBody;
  readonly #captures: readonly string[];
  readonly #showSecrets: boolean;

  constructor(out: ByteBuffer, options: RecordOptions) {
    this.#out = out;
    this.#bodies = new JsonBody(out, { showRecords: options.showRecords ?? false, showSecrets: options.showSecrets });
    this.#captures = options.captures;
    this.#showSecrets = options.showSecrets;
  }

  /** Each body is written straight from its tape, the flat array of field positions, without building objects for `JSON.stringify`. */
  exchange(exchange: DecodedExchange): void {
    const out = this.#out;
    openObject(out, recordHead(exchange, this.#captures));
    out.ascii(',"request":');
    const { request, response, forwarded, leftOut, context } = exchange;
    this.#body(request, leftOut === null ? null : leftOut.request, context);
    out.ascii(',"response":');
    this.#body(response, leftOut === null ? null : leftOut.response, context);
    if (forwarded !== null) this.#forwarded(forwarded, context);
    appendMembers(out, recordTail(exchange));
    out.ascii('}\n');
  }

  /** Prints a single message that was given to the `decode` command. */
  frame(frame: PastedFrame, context: MessageContext): void {
    openObject(this.#out, frameHead(frame));
    this.#out.ascii(',"body":');
    this.#body(frame.decoded, null, context);
    if (frame.forwarded) this.#forwarded(frame.forwarded, context);
    this.#out.ascii('}\n');
  }

  report(diagnostic: Diagnostic): void {
    this.#line(diagnosticRecord(diagnostic, this.#captures));
  }

  summary(summary: SummaryRecord): void {
    this.#line(summary);
  }

  /** The request inside an Envelope, which a broker forwards to the controller (KIP-590), and its response. */
  #forwarded(forwarded: Forwarded, context: MessageContext | null): void {
    const out = this.#out;
    out.ascii(',"forwarded":');
    openObject(out, forwardedHead(forwarded));
    out.ascii(',"request":');
    this.#body(forwarded.request, null, context);
    out.ascii(',"response":');
    this.#body(forwarded.response, null, context);
    out.ascii('}');
  }

  /** Writes a message body, or `null`. `leftOut` has the tape entries of the configs to omit, because the filter doesn't select them. */
  #body(decoded: Decoded | null, leftOut: ReadonlySet<number> | null, context: MessageContext | null): void {
    if (decoded === null) this.#out.ascii('null');
    else this.#bodies.write(decoded, secretEntries(decoded, this.#showSecrets), leftOut, context);
  }

  #line(record: DiagnosticRecord | SummaryRecord): void {
    this.#out.utf8(`${safeJson(record)}\n`);
  }
}
