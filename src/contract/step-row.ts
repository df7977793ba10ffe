import type { PacketRef } from './rows.ts';
import type { Count, Time } from './scalars.ts';

/** Something that a client did, or a run of such things. Each chosen exchange counts in exactly one step. */
export interface StepRow extends PacketRef {
  readonly type: 'step';
  /**
   * `routine`: steady traffic and lookups. `setup`: handshakes, housekeeping and repeated metadata. `connection`: a connect or close.
   * `change`: a request that changes state, or a break in the routine. `error`: an error code, a missing response or a network fault.
   */
  readonly kind: 'routine' | 'setup' | 'connection' | 'change' | 'error';
  readonly firstTime: Time | null;
  readonly lastTime: Time | null;
  /** Exchanges or events that were folded into it. */
  readonly count: Count;
  readonly clientId: string | null;
  /** Address and port, of the first of them. */
  readonly client: string;
  /** The source in its PROXY header, where `client` is a load balancer. */
  readonly clientHost?: string;
  /** Address and port, of the first of them. */
  readonly server: string;
  /** Of all of them: the node id where the capture shows it, else the address. */
  readonly brokers: readonly string[];
  /** Null for an event of TCP or TLS. */
  readonly apiName: string | null;
  /** The first error in the response. */
  readonly errorName: string | null;
  /** Of the slowest exchange. */
  readonly maxLatencyMs: number | null;
  /** For people: it may change in any version. */
  readonly text: string;
}

/** The trace on a page. */
export interface PageSteps {
  readonly steps: readonly StepRow[];
  /** Says what is missing; empty if nothing is. */
  readonly stepsNote: string;
}
