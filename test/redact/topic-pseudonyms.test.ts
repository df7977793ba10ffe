import test from 'ava';
import { namedResources } from '../../src/filters/named-resources.ts';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import type { Value } from '../../src/protocol/decode/values.ts';
import { encodeFrame } from '../../src/protocol/encode/encode.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { Kind, type PlanNode } from '../../src/protocol/schema/plan.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { parseVersions } from '../../src/protocol/schema/versions.ts';
import { Pseudonyms } from '../../src/redact/pseudonyms.ts';
import { redactDecoded } from '../../src/redact/redact-frame.ts';

const schemas = new Schemas();
schemas.add(messages);
const TOPIC = 2;

/** A value in which every text is `orders`, and every number that of a topic among resources. */
function filled(node: PlanNode): Value {
  switch (node.kind) {
    case Kind.string:
      return 'orders';
    case Kind.bool:
      return false;
    case Kind.bytes:
    case Kind.records:
      return '';
    case Kind.uuid:
      return 'A'.repeat(22);
    case Kind.array:
      return [filled(node.element as PlanNode)];
    case Kind.struct:
      return Object.fromEntries(node.fields.filter(({ kind }) => kind !== Kind.tags).map((field) => [field.jsonName, filled(field)]));
    default:
      return TOPIC;
  }
}

test('a topic has one pseudonym in every message that names it', (t) => {
  const pseudonyms = new Pseudonyms('key');
  const pseudonym = pseudonyms.of('topic', 'orders');
  const apis = new Set<number>();
  for (const { apiKey = -1, type, validVersions } of messages) {
    if (type !== 'request' && type !== 'response') continue;
    const { first, last } = parseVersions(validVersions);
    for (let version = first; version <= last; version++) {
      const plan = schemas.plan(apiKey, version, type);
      if (plan === null) continue;
      const frame = encodeFrame(plan, { correlationId: 1, clientId: 'c' }, filled(plan.body) as never);
      const redacted = redactDecoded(decodeFrame(plan, frame, 0, frame.length), pseudonyms);
      for (const resource of namedResources(redacted, null)) {
        if (resource.type !== TOPIC) continue;
        apis.add(apiKey);
        t.is(resource.name, pseudonym, `${plan.name} ${version}`);
      }
    }
  }
  t.true(apis.size > 30);
});
