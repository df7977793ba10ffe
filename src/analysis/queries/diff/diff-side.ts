import { type EndpointTest, parseEndpoints } from '../../../filters/address-pattern.ts';
import { type Moment, parseMoment } from '../../../filters/moment.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Model } from '../../model/model.ts';

/** One side of a comparison. */
export type DiffSide =
  | { readonly kind: 'capture'; readonly text: string; readonly capture: string }
  | { readonly kind: 'time'; readonly text: string; readonly moment: Moment }
  | { readonly kind: 'server'; readonly text: string; readonly matches: EndpointTest }
  | ResourceSide;

/** A side that is one broker, topic or group. */
export interface ResourceSide {
  readonly kind: 'broker' | 'topic' | 'group';
  readonly text: string;
  readonly resource: Resource;
  /** A cluster id, or the address of one of its brokers; null for any cluster. */
  readonly cluster: string | null;
}

/**
 * Parses `@2026-11-29T18:21:00Z`, `broker:1`, `topic:orders`, `group:billing`, `server:` with any value of `--server`, or a capture's path.
 * `@CLUSTER` may follow a topic or group. A time without a zone is UTC, or local time with `localZone`. Throws a `FilterError` for an
 * invalid time or server.
 */
export function parseSide(option: string, text: string, localZone = false): DiffSide {
  if (text.startsWith('@')) return { kind: 'time', text, moment: parseMoment(`${option} @`, text.slice(1), localZone) };

  const [, kind, value = ''] = /^(broker|server|topic|group):(.*)$/s.exec(text) ?? [];
  switch (kind) {
    case 'server':
      return { kind, text, matches: parseEndpoints(`${option} server`, value) };
    case 'broker':
      return { kind, text, resource: { type: BROKER, name: value }, cluster: null };
    case 'topic':
    case 'group': {
      const [, name = value, cluster = null] = /^(.*)@([^@]*)$/s.exec(value) ?? [];
      return { kind, text, resource: { type: kind === 'topic' ? TOPIC : GROUP, name }, cluster };
    }
    default:
      return { kind: 'capture', text, capture: text };
  }
}

export function isResourceSide(side: DiffSide): side is ResourceSide {
  return 'resource' in side;
}

/** A group id may contain `@`, unlike a topic's name. So `group:a@b` is the group "a@b" if the capture has its configs. */
export function resolveGroupId(side: DiffSide, model: Model): DiffSide {
  if (side.kind !== 'group' || side.cluster === null) return side;

  const name = `${side.resource.name}@${side.cluster}`;
  return model.configs.get(GROUP, name) === undefined ? side : { ...side, resource: { type: GROUP, name }, cluster: null };
}
