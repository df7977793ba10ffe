import type { Diagnostic, DiagnosticSink } from '../../diagnostics.ts';

/** The number of diagnostics that are buffered. Further ones are merged into the last one with the same code. */
const KEPT = 16;

/** Buffers the diagnostics of a connection until it is known to be Kafka. Those of other connections are of no interest. */
export class EarlyDiagnostics implements DiagnosticSink {
  readonly #diagnostics: DiagnosticSink;
  #kept: Diagnostic[] | null = null;
  #isOpen = false;

  constructor(diagnostics: DiagnosticSink) {
    this.#diagnostics = diagnostics;
  }

  report(diagnostic: Diagnostic): void {
    if (this.#isOpen) this.#diagnostics.report(diagnostic);
    else if (this.#kept === null) this.#kept = [diagnostic];
    else if (this.#kept.length < KEPT || !this.#count(diagnostic)) this.#kept.push(diagnostic);
  }

  /** Merges a diagnostic into the last one of its kind. Returns false if there is none. */
  #count({ code, connection, bytes = 0, count = 1, unreadReason }: Diagnostic): boolean {
    const last = this.#kept?.findLast((each) => each.code === code && each.connection === connection && each.unreadReason === unreadReason);
    if (last === undefined) return false;
    last.count = (last.count ?? 1) + count;
    last.bytes = (last.bytes ?? 0) + bytes;
    last.message = `${last.count} times, ${last.bytes} bytes in all`;
    return true;
  }

  /** The connection is, or may be, Kafka: reports the buffered diagnostics that are wanted, and later ones immediately. */
  open(isWanted: (diagnostic: Diagnostic) => boolean = () => true): void {
    this.#isOpen = true;
    for (const diagnostic of this.#kept ?? []) if (isWanted(diagnostic)) this.#diagnostics.report(diagnostic);
    this.#kept = null;
  }

  /** The connection isn't Kafka: discards the buffered diagnostics. */
  drop(): void {
    this.#kept = null;
  }
}
