import { textAt } from '../protocol/decode/content.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { auxAt, memberEntry, NO_ENTRY, nodeAt } from '../protocol/decode/walk.ts';
import { groupStates } from '../protocol/schema/enums.ts';
import { configKeyNode, Kind, type PlanNode } from '../protocol/schema/plan.ts';
import { keptFields, memberKinds, resourceKind } from './kinds.ts';
import type { Pseudonyms } from './pseudonyms.ts';

/** The struct or array that directly contains a tape entry. */
export interface ParentEntry {
  readonly index: number;
  readonly node: PlanNode;
}

/** The pseudonym for the non-null string at `index`; null if the string is left unchanged. */
export function pseudonymAt(decoded: Decoded, index: number, parent: ParentEntry, pseudonyms: Pseudonyms): string | null {
  const { jsonName } = parent.node.kind === Kind.array ? parent.node : nodeAt(decoded, index);
  const text = textAt(decoded, index) ?? '';
  if (keptFields.has(jsonName) || configKeyNode(parent.node) === nodeAt(decoded, index)) return null;
  if (jsonName === 'groupState' && groupStates.has(text)) return null;
  if (jsonName === 'host' || jsonName === 'clientHost') return pseudonyms.host(text);
  const { role } = nodeAt(decoded, index);
  if (role === 'topicName') return pseudonyms.of('topic', text);
  const kind = kindOf(decoded, jsonName, text, parent);
  return kind === null ? null : pseudonyms.of(kind, text);
}

function kindOf(decoded: Decoded, jsonName: string, text: string, { index }: ParentEntry): string | null {
  if (jsonName === 'resourceName') {
    const type = memberEntry(decoded, index, 'resourceType');
    return resourceKind(type === NO_ENTRY ? null : auxAt(decoded, type), text);
  }
  return memberKinds.get(jsonName) ?? 'text';
}
