import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { hasChanged } from '../../protocol/schema/config-verdicts.ts';
import type { ShownConfig, ShownValue } from '../shown-configs.ts';

/** An exchange, as later ones refer to it. */
export interface ResponseRef {
  readonly number: number;
  readonly server: string;
  readonly stream: number;
  readonly askedAt: PacketPosition;
  readonly answeredAt: PacketPosition;
}

/** A config, or a synonym that it overrides, that is not as an earlier response had it. */
export interface ConfigDifference {
  /**
   * - `change`: the same server reported the old value before this request was sent;
   * - `overlap`: the same server reported it while this request was waiting, so either value may be the newer one;
   * - `other-server`: another server reported it. The config changed, or the servers disagree.
   */
  readonly kind: 'change' | 'overlap' | 'other-server';
  /** The title of the resource. */
  readonly resource: string;
  /** The key of the config, also if the difference is in a synonym. */
  readonly key: string;
  readonly isSynonym: boolean;
  /** Null if that response didn't list the key or the synonym. */
  readonly before: ShownValue | null;
  readonly after: ShownValue | null;
  readonly since: ResponseRef;
}

export function differ(before: ShownValue | null, after: ShownValue | null): boolean {
  if (before === null || after === null) return before !== after;
  return before.checksum !== after.checksum || hasChanged(before, after);
}

/** The synonyms that the config's value overrides. The first synonym is normally the value itself. */
export function overriddenSynonyms({ synonyms, source }: ShownConfig): readonly ShownValue[] {
  return synonyms[0]?.source === source ? synonyms.slice(1) : synonyms;
}

/** The old and new value of each overridden synonym that differs. None unless both responses have synonyms. */
export function synonymDifferences(before: ShownConfig | null, after: ShownConfig | null): [ShownValue | null, ShownValue | null][] {
  if (!before?.synonyms.length || !after?.synonyms.length) return [];
  const find = ({ synonyms }: ShownConfig, { key, source }: ShownValue) =>
    synonyms.find((each) => each.key === key && each.source === source) ?? null;
  const pairs: [ShownValue | null, ShownValue | null][] = overriddenSynonyms(after).map((synonym) => [find(before, synonym), synonym]);
  for (const synonym of overriddenSynonyms(before)) if (find(after, synonym) === null) pairs.push([synonym, null]);
  return pairs.filter(([one, other]) => differ(one, other));
}
