import type { Call } from '../../kafka/exchange.ts';
import { MAX_SUMMARY_ROWS } from '../../limits.ts';
import { millisBetween } from '../../printed/time.ts';
import { clientIdText } from '../cluster/cluster-view.ts';
import { KEPT_ITEM_BYTES, type MemoryBudget } from '../memory-budget.ts';
import type { Session } from '../read/session.ts';

/** An idle connection that a firewall or load balancer forgets: none does so sooner by default. */
export const IDLE_MILLIS = 60_000;

/** A request that got no answer. */
export interface UnansweredCall {
  readonly call: Call;
  readonly clientId: string | null;
  /** Its connection was closed or reset while it waited. */
  readonly isOver: boolean;
  /** The broker had answered a request that needs a login where logins are wanted. */
  readonly isServed: boolean;
  readonly usesSasl: boolean;
  /** It came after its client's login had run out. */
  readonly isLate: boolean;
  /** How long its connection had been without an answer to any request before; 0 where it had none. */
  readonly silentMillis: number;
}

/** Keeps the requests that wait in vain. */
export class UnansweredCalls {
  readonly calls: UnansweredCall[] = [];
  readonly #budget: MemoryBudget;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  add(call: Call, { isServed, usesSasl, login, answeredAt }: Pick<Session, 'isServed' | 'usesSasl' | 'login' | 'answeredAt'>): void {
    const isOver = call.reason === 'connection-closed' || call.reason === 'connection-reset';
    if (
      call.response !== null ||
      call.reason === null ||
      call.reason === 'no-answer-asked' ||
      this.calls.length >= MAX_SUMMARY_ROWS ||
      !this.#budget.take(2 * KEPT_ITEM_BYTES)
    )
      return;
    const isLate = login !== null && (millisBetween(login.at, call.first) ?? 0) >= login.lifetimeMillis;
    const silentMillis = millisBetween(answeredAt, call.first) ?? 0;
    this.calls.push({ call, clientId: clientIdText(call.clientId), isOver, isServed, usesSasl, isLate, silentMillis });
  }
}
