import type { MessageDefinition } from './definition.ts';
import type { Role } from './roles.ts';

/** The wire type of a field. It determines the meaning of the `aux` word on the tape (`decode/decoded.ts`). */
export const Kind = {
  bool: 0,
  int8: 1,
  int16: 2,
  uint16: 3,
  int32: 4,
  uint32: 5,
  int64: 6,
  float64: 7,
  uuid: 8,
  /** Signed variable-length integers of up to 32 and 64 bits. Only records use them. */
  varint: 9,
  varlong: 10,
  string: 11,
  bytes: 12,
  /** Record batches, kept as opaque bytes. */
  records: 13,
  array: 14,
  struct: 15,
  /** A tagged fields section: count, then one {@link Kind.tag} child each. */
  tags: 16,
  /** One tagged field. If the tag is in the schema, the field's value is its only child. */
  tag: 17,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** One field of a {@link MessagePlan}. Plans are built once and shared, so treat them as frozen. */
export interface PlanNode {
  /** Position in {@link MessagePlan.nodes}. */
  readonly id: number;
  readonly kind: Kind;
  /** The size in bytes of a fixed-size field; 0 for others. */
  readonly size: number;
  /** As in the message definition: `ResourceType`. An array's element has the name of its type. */
  readonly name: string;
  /** As Kafka's JSON converters print it: `resourceType`. */
  readonly jsonName: string;
  /** As in the message definition: `int8`, `[]DescribeConfigsResource`. */
  readonly type: string;
  readonly about: string;
  readonly nullable: boolean;
  /** Lengths are uvarints of length + 1 (flexible versions). */
  readonly compact: boolean;
  /** Lengths are signed varints (records). */
  readonly varintLength: boolean;
  /** The names of the values, if the field holds an enum code. */
  readonly names: ReadonlyMap<number, string> | null;
  /** JSON member that holds the code's name: `resourceTypeName`. */
  readonly nameMember: string | null;
  /** The field is an error code, or may contain one. */
  readonly holdsErrors: boolean;
  /** What the value identifies. Null for an array: its element has the role. */
  readonly role: Role | null;
  /** The field names a resource or a partition, or contains a field that does. */
  readonly holdsNames: boolean;
  /** It is the number of a partition, or a struct with such a field. */
  readonly isPartition: boolean;
  /** The element of an array. For {@link Kind.tags}, the {@link Kind.tag} node that all its tagged fields share. */
  readonly element: PlanNode | null;
  /** The fields of a struct, in wire order. In flexible versions the last is a {@link Kind.tags} node. */
  readonly fields: readonly PlanNode[];
  /** For {@link Kind.tags}: the tagged fields in the schema, by tag number. */
  readonly known: ReadonlyMap<number, PlanNode>;
}

/**
 * A plan is a message definition compiled for one version: a tree of exactly the fields that this version has, which the decoder follows.
 * It covers the frame from its size prefix on or, for a message embedded in another, from its header on.
 */
export interface MessagePlan {
  /** `DescribeConfigsRequest`. */
  readonly name: string;
  readonly definition: MessageDefinition;
  readonly apiKey: number;
  /** The version of the schema. */
  readonly version: number;
  /** The plan stands in for the versions above {@link version}, whose schemas aren't known: see `decode/newer-version.ts`. */
  readonly isForNewerVersion: boolean;
  readonly side: 'request' | 'response';
  readonly flexible: boolean;
  /** The version of the `RequestHeader` or `ResponseHeader`. */
  readonly headerVersion: number;
  /** A struct whose fields are {@link frame} (unless that is null), {@link header} and {@link body}. */
  readonly root: PlanNode;
  /** A struct with the size prefix; null for an embedded message, which has none. */
  readonly frame: PlanNode | null;
  readonly header: PlanNode;
  readonly body: PlanNode;
  readonly nodes: readonly PlanNode[];
  /** The message has `records`, `bytes` or `uuid` fields, which `MessageContext` may be able to interpret. */
  readonly hasContext: boolean;
}

/** The field at a path such as `brokers[0].host` or `header.clientId`; undefined for the size prefix, or a tagged field. */
export function nodeOfPath({ header, body }: MessagePlan, path: string): PlanNode | undefined {
  const steps = path.match(/\w+|\[\d+\]/g) ?? [];
  const isInHeader = steps[0] === 'header';
  let node: PlanNode | undefined = isInHeader ? header : body;
  for (const step of steps.slice(isInHeader ? 1 : 0))
    node = step.startsWith('[') ? (node?.element ?? undefined) : node?.fields.find(({ jsonName }) => jsonName === step);
  return node;
}

/** The field that holds the key, if a struct is a config: it has the fields `name` and `value`. */
export function configKeyNode({ fields }: PlanNode): PlanNode | undefined {
  return fields.some(({ jsonName }) => jsonName === 'value') ? fields.find(({ jsonName }) => jsonName === 'name') : undefined;
}
