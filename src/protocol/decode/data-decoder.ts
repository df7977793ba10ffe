import { compileMessage } from '../schema/compile.ts';
import type { MessageDefinition } from '../schema/definition.ts';
import { noHeader } from '../schema/headers.ts';
import type { MessagePlan } from '../schema/plan.ts';
import { hasVersion } from '../schema/versions.ts';
import { FrameDecoder } from './decode-frame.ts';
import type { Decoded } from './decoded.ts';

/**
 * Decodes structures that have no Kafka header, so that the caller supplies the version: batches, records and the contents of `bytes`
 * fields. The tape is reused, so a result is valid only until the next call.
 */
export class DataDecoder {
  readonly #decoder = new FrameDecoder();
  readonly #plans = new Map<MessageDefinition, Map<number, MessagePlan>>();

  /** Decodes `bytes[start, end)`; offsets count from `origin`. Null for an unknown version. */
  decode(definition: MessageDefinition, version: number, bytes: Uint8Array, origin: number, start: number, end: number): Decoded | null {
    const plan = this.#planOf(definition, version);
    return plan && this.#decoder.decodeInside(plan, bytes, origin, start, end);
  }

  /** Like {@link decode}, but also returns null if the bytes don't match the schema or some are left over. */
  decodeExactly(
    definition: MessageDefinition,
    version: number,
    bytes: Uint8Array,
    origin: number,
    start: number,
    end: number,
  ): Decoded | null {
    const decoded = this.decode(definition, version, bytes, origin, start, end);
    return decoded === null || decoded.error !== null || decoded.trailingBytes > 0 ? null : decoded;
  }

  #planOf(definition: MessageDefinition, version: number): MessagePlan | null {
    let plans = this.#plans.get(definition);
    if (plans === undefined) {
      plans = new Map();
      this.#plans.set(definition, plans);
    }
    const known = plans.get(version);
    if (known !== undefined) return known;
    if (!hasVersion(definition.validVersions, version)) return null;
    const plan = compileMessage(definition, version, noHeader, 0, true);
    plans.set(version, plan);
    return plan;
  }
}
