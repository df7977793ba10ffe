import { textAt } from '../protocol/decode/content.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { auxAt, memberEntry, NO_ENTRY, nodeAt } from '../protocol/decode/walk.ts';
import { Kind, type PlanNode } from '../protocol/schema/plan.ts';
import { keptFields, memberKinds, resourceKind } from './kinds.ts';
import type { Pseudonyms } from './pseudonyms.ts';

/** What holds an entry of a tape. */
export interface Holder {
  readonly index: number;
  readonly node: PlanNode;
}

/** The text to put in the place of the string at `index`, which isn't null; null where it stays. */
export function pseudonymAt(decoded: Decoded, index: number, holder: Holder, pseudonyms: Pseudonyms): string | null {
  const { jsonName } = holder.node.kind === Kind.array ? holder.node : nodeAt(decoded, index);
  const text = textAt(decoded, index) ?? '';
  if (keptFields.has(jsonName) || isConfigKey(jsonName, holder.node)) return null;
  if (jsonName === 'host' || jsonName === 'clientHost') return pseudonyms.host(text);
  const { role } = nodeAt(decoded, index);
  if (role === 'topicName') return pseudonyms.of('topic', text);
  const kind = kindOf(decoded, jsonName, text, holder);
  return kind === null ? null : pseudonyms.of(kind, text);
}

/** The `name` beside a `value`. */
function isConfigKey(jsonName: string, { fields }: PlanNode): boolean {
  return jsonName === 'name' && fields.some((field) => field.jsonName === 'value');
}

function kindOf(decoded: Decoded, jsonName: string, text: string, { index }: Holder): string | null {
  if (jsonName === 'resourceName') {
    const type = memberEntry(decoded, index, 'resourceType');
    return resourceKind(type === NO_ENTRY ? null : auxAt(decoded, type), text);
  }
  return memberKinds.get(jsonName) ?? 'text';
}
