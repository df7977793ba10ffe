import type { EncodableStruct } from '../../../src/protocol/encode/encode.ts';
import { apiKeyNamed } from '../../../src/protocol/schema/api-keys.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { Kind, type PlanNode } from '../../../src/protocol/schema/plan.ts';
import { type MessageSide, Schemas } from '../../../src/protocol/schema/schemas.ts';
import type { ScriptedExchange } from '../../helpers/lab.ts';

const schemas = new Schemas();
schemas.add(messages);

/** Values for the fields that the caller leaves out of a request or response body. */
export interface Filling {
  readonly text: (field: string) => string;
  readonly elements: number;
  readonly errorCode: number;
}

/** An exchange of any API. Omitted fields are generated from `filling` if there is one, and are otherwise null, empty, false or 0. */
export function anyExchange(
  name: string,
  version: number,
  request: object = {},
  response: object = {},
  filling?: Filling,
): ScriptedExchange {
  const api = apiKeyNamed(name) ?? -1;
  const bodyOf = (side: MessageSide, given: object) =>
    filled(schemas.plan(api, version, side)?.body as PlanNode, '', given, filling) as EncodableStruct;
  return { api, version, at: 1, request: bodyOf('request', request), response: bodyOf('response', response) };
}

function filled(node: PlanNode, path: string, given: unknown, filling?: Filling): unknown {
  if (given === null || (given === undefined && node.nullable && !filling)) return null;
  if (node.kind === Kind.array) {
    const elements = (given ?? Array.from({ length: filling?.elements ?? 0 })) as unknown[];
    return elements.map((each) => filled(node.element as PlanNode, path, each, filling));
  }
  if (node.kind === Kind.struct) {
    const members = (given ?? {}) as Record<string, unknown>;
    const fields = node.fields.filter(({ kind }) => kind !== Kind.tags);
    return Object.fromEntries(
      fields.map((field) => [field.jsonName, filled(field, `${path}.${field.jsonName}`, members[field.jsonName], filling)]),
    );
  }
  if (given !== undefined) return given;
  if (node.kind === Kind.string) return filling?.text(path) ?? '';
  if (node.kind === Kind.uuid) return (filling ? 'PRIVATE' : '').padEnd(22, 'A');
  if (node.kind === Kind.bool) return false;
  if (node.kind > Kind.string) return '';
  return filling === undefined ? 0 : node.holdsErrors ? filling.errorCode : 2;
}
