import { FilterError } from '../../../errors.ts';
import { type EndpointTest, parseEndpoints } from '../../../filters/address-pattern.ts';
import { type Moment, parseMoment } from '../../../filters/moment.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Model } from '../../model/model.ts';
import { fixedParts, partnerName, type SidePatterns } from './diff-patterns.ts';

/** One side of a comparison. */
export type DiffSide =
  | { readonly kind: 'capture'; readonly text: string; readonly capture: string }
  | { readonly kind: 'time'; readonly text: string; readonly moment: Moment }
  | { readonly kind: 'server'; readonly text: string; readonly matches: EndpointTest }
  | ResourceSide;

/** A side that is one broker, topic or group, or all topics or groups that match a pattern. */
export interface ResourceSide {
  readonly kind: 'broker' | 'topic' | 'group';
  readonly text: string;
  readonly resource: Resource;
  /** A cluster id, or the address of one of its brokers; null for any cluster. */
  readonly cluster: string | null;
  /** Present if the resource's name is a pattern. */
  readonly patterns?: SidePatterns;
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

/** Whether a side names a resource, by its name or by a pattern. */
export function namesResource({ resource, patterns }: ResourceSide, { type, name }: Resource): boolean {
  return type === resource.type && (patterns ? partnerName(patterns, name) !== null : name === resource.name);
}

/**
 * Decides what the names of two topics or groups mean. Only a group's id needs the `model`. Throws a `FilterError` for patterns that can't
 * be paired.
 */
export function resolveNames(sides: readonly DiffSide[], model: Model | null): readonly DiffSide[] {
  const [left, right] = sides.filter(isResourceSide).map((side) => resolveGroupId(side, model));
  if (left === undefined || right === undefined || left.kind === 'broker') return sides;

  // A topic's name has only letters, digits, `.`, `_` and `-` (`Topic.validate`).
  if (left.kind === 'topic' && [left, right].some(({ resource }) => /[?/,]/.test(resource.name)))
    throw new FilterError(
      "a side of diff is one topic or a pattern with *, as in 'topic:prod.*': it can't have ?, a list or a regular expression",
    );

  const starCount = starCountOf(left, model);
  if (starCount !== starCountOf(right, model))
    throw new FilterError(
      `both sides need the same number of *, as in '${left.kind}:staging.*' '${left.kind}:prod.*': diff compares the ${left.kind}s for which * matches the same text`,
    );
  return starCount === 0 ? [left, right] : [withPatterns(left, right), withPatterns(right, left)];
}

/** A group id may contain `@`, unlike a topic's name. So `group:a@b` is the group "a@b" if the capture has its configs. */
function resolveGroupId(side: ResourceSide, model: Model | null): ResourceSide {
  if (side.kind !== 'group' || side.cluster === null) return side;

  const name = `${side.resource.name}@${side.cluster}`;
  return model?.configs.get(GROUP, name) === undefined ? side : { ...side, resource: { type: GROUP, name }, cluster: null };
}

/** A group id may contain `*` too. */
function starCountOf({ resource: { type, name } }: ResourceSide, model: Model | null): number {
  const isGroupId = type === GROUP && model?.configs.get(GROUP, name) !== undefined;
  return isGroupId ? 0 : fixedParts(name).length - 1;
}

function withPatterns(side: ResourceSide, other: ResourceSide): ResourceSide {
  return { ...side, patterns: { own: side.resource.name, other: other.resource.name, isSameCluster: side.cluster === other.cluster } };
}
