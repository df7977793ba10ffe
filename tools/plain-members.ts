import type { Plugin } from 'rolldown';

/** The folders whose code runs for each packet or exchange. */
const HOT_FOLDERS = /src.(base|pipeline|dissection|protocol.decode|analysis.(read|model|trace))[/\\].*\.ts$/;

/** The members of an ESTree node that this plugin reads. */
interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly name?: string;
  readonly id?: Node | null;
  readonly key?: Node;
  readonly value?: Node | null;
  readonly left?: Node;
  readonly superClass?: Node | null;
  readonly body?: { readonly end: number; readonly body: readonly Node[] };
}

const PUBLIC_FIELDS = "Object.fromEntries(Object.entries(this).filter(([key]) => !key.startsWith('$')))";

type Edit = readonly [range: Pick<Node, 'start' | 'end'>, replacement: string];

/**
 * A plugin for the command's bundle. It turns `#private` members into ordinary properties, and removes the declarations of fields without
 * an initial value. V8 looks a private member up by a symbol in the class's scope, and checks the object's class at each call of a private
 * method. It also learns less about a field that is first defined as `undefined`. Together that costs `summary` 2 to 3 % of its time (Node 20).
 *
 * The renamed fields are enumerable, so each class gets a `toJSON` that leaves them out. An object with private fields must not be spread
 * into a row. test/package/plain-members.test.ts compares the output with that of the unbundled code.
 */
export const plainMembers: Plugin = {
  name: 'plain-members',
  transform(code, id) {
    if (!HOT_FOLDERS.test(id)) return null;
    return { code: withPlainMembers(code, this.parse(code, { lang: 'ts' })), map: null };
  },
};

/** All lines keep their numbers, so the source map still leads to the right line. */
export function withPlainMembers(code: string, program: unknown): string {
  const edits = [...editsIn(program, new Map())].sort(([one], [other]) => other.start - one.start);
  return edits.reduce((text, [{ start, end }, replacement]) => {
    const lineBreaks = text.slice(start, end).replace(/[^\n]/g, '');
    return text.slice(0, start) + replacement + lineBreaks + text.slice(end);
  }, code);
}

/** `names` has the new name of each private member in scope. */
function* editsIn(tree: unknown, names: ReadonlyMap<string, string>): Generator<Edit> {
  if (typeof tree !== 'object' || tree === null) return;
  const node = tree as Node;
  if (node.left?.type === 'PrivateIdentifier') throw new Error(`"#${node.left.name} in" is not supported`);
  if (node.type === 'PrivateIdentifier') yield [node, names.get(node.name as string) as string];
  else if (node.type === 'PropertyDefinition' && node.value === null) yield [node, ''];
  else {
    const isClass = node.type === 'ClassDeclaration' || node.type === 'ClassExpression';
    const inner = isClass ? new Map([...names, ...plainNamesOf(node)]) : names;
    if (isClass) yield* addedToJson(node);
    for (const child of Object.values(node)) yield* editsIn(child, inner);
  }
}

function* addedToJson({ body, superClass }: Node): Generator<Edit> {
  if (!body?.body.some(({ key }) => key?.type === 'PrivateIdentifier') || body.body.some(({ key }) => key?.name === 'toJSON')) return;
  const method = `toJSON() { return ${superClass ? 'super.toJSON?.() ?? ' : ''}${PUBLIC_FIELDS}; }`;
  yield [{ start: body.end - 1, end: body.end - 1 }, method];
}

/** A subclass may have a private member with the same name as its superclass, so its names include the class's name. */
function plainNamesOf({ id, superClass, body, start }: Node): [string, string][] {
  const suffix = superClass ? `$${id?.name ?? start}` : '';
  return (body?.body ?? []).flatMap(({ key }) =>
    key?.type === 'PrivateIdentifier' ? [[key.name as string, `$${key.name}${suffix}`]] : [],
  );
}
