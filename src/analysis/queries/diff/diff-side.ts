import { type Moment, parseMoment } from '../../../filters/moment.ts';

/** One side of a comparison. */
export type DiffSide =
  | { readonly kind: 'capture'; readonly text: string; readonly capture: string }
  | { readonly kind: 'time'; readonly text: string; readonly moment: Moment }
  | { readonly kind: 'broker'; readonly text: string; readonly broker: string }
  /** `cluster` is a cluster id, or the address of one of its brokers. */
  | { readonly kind: 'topic'; readonly text: string; readonly topic: string; readonly cluster: string | null }
  | { readonly kind: 'server'; readonly text: string; readonly server: string };

/**
 * Parses `@2026-11-29T18:21:00Z`, `broker:1`, `server:127.0.0.1:9092`, `topic:orders`, `topic:orders@CLUSTER`, or a capture's path. A time
 * without a zone is UTC, or local time with `localZone`. Throws a `FilterError` for an invalid time.
 */
export function parseSide(option: string, text: string, localZone = false): DiffSide {
  if (text.startsWith('@')) return { kind: 'time', text, moment: parseMoment(`${option} @`, text.slice(1), localZone) };
  if (text.startsWith('broker:')) return { kind: 'broker', text, broker: text.slice('broker:'.length) };
  if (text.startsWith('server:')) return { kind: 'server', text, server: text.slice('server:'.length) };

  const [, topic, cluster] = /^topic:([^@]*)(?:@(.*))?$/s.exec(text) ?? [];
  if (topic !== undefined) return { kind: 'topic', text, topic, cluster: cluster ?? null };

  return { kind: 'capture', text, capture: text };
}
