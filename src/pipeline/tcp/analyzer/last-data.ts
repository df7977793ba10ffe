import type { ConnectionFacts, TcpSide } from '../connection-facts.ts';

/** A side closes within this time after its TLS alert. */
const ALERT_MILLIS = 100;

/** Tracks a connection's latest data, apart from the TLS alerts that announce its end. Times are whole milliseconds. */
export class LastData {
  #sender: TcpSide | null = null;
  #at = 0;
  /** The first of the latest segments that may be alerts. They count as data unless the connection ends right after them. */
  #alertSender: TcpSide | null = null;
  #alertAt = 0;

  sent(sender: TcpSide, now: number, mayBeAlert: boolean): void {
    if (!mayBeAlert) {
      this.#sender = sender;
      this.#at = Math.round(now);
      this.#alertSender = null;
      return;
    }
    this.#settle(now);
    if (this.#alertSender !== null) return;
    this.#alertSender = sender;
    this.#alertAt = Math.round(now);
  }

  beforeEnd(end: number): ConnectionFacts['lastData'] {
    this.#settle(end);
    return this.#sender && { sender: this.#sender, millisBeforeEnd: Math.max(0, end - this.#at) };
  }

  /** The connection had data that the capture lacks, at an unknown time. */
  missed(): void {
    this.#sender = null;
    this.#alertSender = null;
  }

  #settle(now: number): void {
    if (this.#alertSender !== null && now - this.#alertAt >= ALERT_MILLIS) this.sent(this.#alertSender, this.#alertAt, false);
  }
}
