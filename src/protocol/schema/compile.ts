import type { FieldDefinition, MessageDefinition } from './definition.ts';
import { codedField } from './enums.ts';
import { errorNames } from './error-codes.ts';
import { absentHeader } from './headers.ts';
import { Kind, type MessagePlan, type PlanNode } from './plan.ts';
import { type Role, roleOf } from './roles.ts';
import { hasVersion } from './versions.ts';

/** The maximum nesting of a message definition, which bounds the interpreter's recursion. Kafka's deepest has 6 levels. */
const MAX_DEPTH = 32;

const NO_FIELDS: readonly PlanNode[] = [];
const NO_TAGS: ReadonlyMap<number, PlanNode> = new Map();

/** The non-struct types of Kafka's message JSON, and `nullable_string`, the type of the client id in `headers.ts`. */
const primitives: ReadonlyMap<string, Kind> = new Map([
  ['bool', Kind.bool],
  ['int8', Kind.int8],
  ['int16', Kind.int16],
  ['uint16', Kind.uint16],
  ['int32', Kind.int32],
  ['uint32', Kind.uint32],
  ['int64', Kind.int64],
  ['float64', Kind.float64],
  ['uuid', Kind.uuid],
  ['varint', Kind.varint],
  ['varlong', Kind.varlong],
  ['string', Kind.string],
  ['nullable_string', Kind.string],
  ['bytes', Kind.bytes],
  ['records', Kind.records],
]);

const fixedSizes: Partial<Record<Kind, number>> = {
  [Kind.bool]: 1,
  [Kind.int8]: 1,
  [Kind.int16]: 2,
  [Kind.uint16]: 2,
  [Kind.int32]: 4,
  [Kind.uint32]: 4,
  [Kind.int64]: 8,
  [Kind.float64]: 8,
  [Kind.uuid]: 16,
};

/** `ResourceType` → `resourceType`, as Kafka's JSON converters do; the headers' `client_id` → `clientId`. */
export function jsonNameOf(name: string): string {
  const joined = name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  return internedString(joined.charAt(0).toLowerCase() + joined.slice(1));
}

/** V8 interns property keys, and compares interned strings by address. That matters because hot paths look up fields by name. */
function internedString(text: string): string {
  return Object.keys({ [text]: true })[0] as string;
}

interface NodeFacts {
  kind: Kind;
  name: string;
  type: string;
  about?: string;
  nullable?: boolean;
  compact?: boolean;
  varintLength?: boolean | undefined;
  names?: ReadonlyMap<number, string> | null;
  nameMember?: string | null;
  role?: Role | null;
  element?: PlanNode | null;
  fields?: readonly PlanNode[];
  known?: ReadonlyMap<number, PlanNode>;
}

/** Numbers the nodes of one plan. */
class Nodes {
  readonly list: PlanNode[] = [];

  add(facts: NodeFacts): PlanNode {
    const { names = null, role = null, element = null, fields = NO_FIELDS, known = NO_TAGS } = facts;
    // All tagged fields share one `Kind.tag` node, so the possible children of a tagged fields section are its known tags.
    const children = facts.kind === Kind.tags ? [...known.values()] : [element, ...fields];
    const node: PlanNode = {
      id: this.list.length,
      kind: facts.kind,
      size: fixedSizes[facts.kind] ?? 0,
      name: facts.name,
      jsonName: jsonNameOf(facts.name),
      type: facts.type,
      about: facts.about ?? '',
      nullable: facts.nullable ?? false,
      compact: facts.compact ?? false,
      varintLength: facts.varintLength ?? false,
      names,
      nameMember: facts.nameMember ?? null,
      holdsErrors: facts.kind === Kind.tag || names === errorNames || children.some((child) => child?.holdsErrors),
      role,
      holdsNames: (role !== null && role !== 'brokerId' && role !== 'producerId') || children.some((child) => child?.holdsNames),
      isPartition: role === 'partition' || fields.some((field) => field.role === 'partition'),
      element,
      fields,
      known,
    };
    this.list.push(node);
    return node;
  }
}

/** Compiles one message definition (a body or a header) in one version into plan nodes. */
class DefinitionCompiler {
  private readonly nodes: Nodes;
  private readonly definition: MessageDefinition;
  private readonly version: number;
  private readonly tag: PlanNode;
  private readonly tagsAbout: string;
  readonly flexible: boolean;

  constructor(nodes: Nodes, definition: MessageDefinition, version: number, tag: PlanNode) {
    this.nodes = nodes;
    this.definition = definition;
    this.version = version;
    this.tag = tag;
    this.tagsAbout = `number of tagged fields in ${definition.type === 'header' ? 'the header' : 'this struct'}`;
    this.flexible = hasVersion(definition.flexibleVersions, version);
  }

  root(type: string, about: string): PlanNode {
    return this.struct(this.definition.name, type, about, this.definition.fields, false, 0);
  }

  private struct(
    name: string,
    type: string,
    about: string,
    definitions: readonly FieldDefinition[],
    nullable: boolean,
    depth: number,
  ): PlanNode {
    if (depth > MAX_DEPTH) throw new Error(`${this.definition.name} nests deeper than ${MAX_DEPTH}`);
    const fields: PlanNode[] = [];
    const known = new Map<number, PlanNode>();
    for (const field of definitions) {
      if (!hasVersion(field.versions, this.version)) continue;
      const node = this.field(field, depth);
      if (field.tag !== undefined && hasVersion(field.taggedVersions, this.version)) known.set(field.tag, node);
      else fields.push(node);
    }
    if (this.flexible) {
      fields.push(
        this.nodes.add({ kind: Kind.tags, name: 'tagged_fields', type: 'uvarint', about: this.tagsAbout, element: this.tag, known }),
      );
    }
    return this.nodes.add({ kind: Kind.struct, name, type, about, nullable, fields });
  }

  private field(field: FieldDefinition, depth: number): PlanNode {
    const { name, type, about = '' } = field;
    const nullable = hasVersion(field.nullableVersions, this.version);
    if (!type.startsWith('[]')) return this.value(field, type, name, nullable, about, depth);
    const elementType = type.slice(2);
    const element = this.value(field, elementType, elementType, false, '', depth);
    const { varintLengths: varintLength } = this.definition;
    return this.nodes.add({ kind: Kind.array, name, type, about, nullable, compact: this.isCompact(field), varintLength, element });
  }

  private value(field: FieldDefinition, type: string, name: string, nullable: boolean, about: string, depth: number): PlanNode {
    const kind = primitives.get(type);
    if (kind === undefined) return this.struct(name, type, about, this.fieldsOf(field, type), nullable, depth + 1);
    const compact = kind >= Kind.string && this.isCompact(field);
    const coded = codedField(this.definition.name, field.name, type);
    return this.nodes.add({
      kind,
      name,
      type,
      about,
      nullable,
      compact,
      varintLength: this.definition.varintLengths,
      role: roleOf(this.definition.name, field),
      names: coded?.names ?? null,
      nameMember: field.type === type ? (coded?.nameMember ?? null) : null,
    });
  }

  private isCompact(field: FieldDefinition): boolean {
    return field.flexibleVersions === undefined ? this.flexible : hasVersion(field.flexibleVersions, this.version);
  }

  private fieldsOf(field: FieldDefinition, type: string): readonly FieldDefinition[] {
    const fields = field.fields ?? this.definition.commonStructs?.find((struct) => struct.name === type)?.fields;
    if (fields === undefined) throw new Error(`${this.definition.name} has no type ${type}`);
    return fields;
  }
}

/**
 * Compiles the plan of a message in one version. The plan begins with the size prefix, unless the message is `embedded` in another. Throws
 * if the definition is invalid (an undefined type, endless nesting), which is a bug in our data and never caused by input.
 */
export function compileMessage(
  definition: MessageDefinition,
  version: number,
  headerDefinition: MessageDefinition,
  headerVersion: number,
  embedded = false,
): MessagePlan {
  const apiKey = definition.apiKey ?? -1;
  const nodes = new Nodes();
  const frame = embedded ? null : frameNode(nodes);
  const tag = nodes.add({ kind: Kind.tag, name: 'tag', type: 'bytes', about: 'unknown tagged field' });
  const side = definition.type === 'request' ? 'request' : 'response';
  const [type, about] = headerDefinition === absentHeader ? ['absent', 'not in the input'] : [`v${headerVersion}`, `common ${side} header`];
  const header = new DefinitionCompiler(nodes, headerDefinition, headerVersion, tag).root(type, about);
  const compiler = new DefinitionCompiler(nodes, definition, version, tag);
  const body = compiler.root('struct', `message body, version ${version}`);
  const root = nodes.add({
    kind: Kind.struct,
    name: definition.name,
    type: `message v${version}`,
    fields: frame === null ? [header, body] : [frame, header, body],
  });
  return {
    name: definition.name,
    definition,
    apiKey,
    version,
    isForNewerVersion: false,
    side,
    flexible: compiler.flexible,
    headerVersion,
    root,
    frame,
    header,
    body,
    nodes: nodes.list,
    hasContext: nodes.list.some(({ kind }) => kind === Kind.records || kind === Kind.bytes || kind === Kind.uuid),
  };
}

function frameNode(nodes: Nodes): PlanNode {
  const size = nodes.add({ kind: Kind.int32, name: 'size', type: 'int32', about: 'number of bytes that follow' });
  return nodes.add({ kind: Kind.struct, name: 'Frame', type: '', about: 'length-delimited framing', fields: [size] });
}
