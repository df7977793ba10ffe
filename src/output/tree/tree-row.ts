import { errorNames } from '../../protocol/schema/error-codes.ts';
import { Kind, type MessagePlan, type PlanNode } from '../../protocol/schema/plan.ts';

/** What all rows of one field have in common. */
export interface TreeField {
  readonly name: string;
  readonly type: string;
  readonly about: string;
  readonly style: 'heading' | 'name' | 'bad';
  /** An element of an array, or a tagged field: its name is followed by the row's index. */
  readonly isElement: boolean;
  readonly hasValue: boolean;
  /** How the length of a string or of bytes is encoded: `compact, len+1`. */
  readonly lengthEncoding: string;
  /** Its values are error codes. */
  readonly isError: boolean;
}

/** A value that refers to `bytes[start, end)` of the frame without copying. A renderer prints as much of it as fits. */
export interface Content {
  readonly form: 'text' | 'hex';
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** The `start` of a row that has no bytes. */
export const NO_SPAN = -1;
/** The `code` of a value that should have a name, but whose name is unknown. */
export const UNKNOWN_CODE = 'unknown';

/** One row of a message's tree, for the terminal and the HTML report. Its strings are safe to print. */
export class TreeRow {
  readonly field: TreeField;
  readonly depth: number;
  /** No sibling follows. */
  readonly isLast: boolean;
  /** The field's bytes, counted from the size prefix. */
  readonly start: number;
  readonly end: number;
  /** Greater than `end` if the message is truncated. */
  expectedEnd: number;
  index = 0;
  /** The key of a config that is folded into this row. Its value follows it. */
  key: string | null = null;
  value: number | string | Content = '';
  /** The length prefix of the value, as it is on the wire. */
  length: number | null = null;
  /** The name of a value that is a code. */
  code = '';
  /** `note` and `warning` follow the value, and begin with their own separator. */
  note = '';
  warning = '';
  /** Replaces the field's `about`. */
  remark: string | null = null;
  /** Why decoding stopped. Unlike a remark it is never cut or left out. */
  error = '';

  constructor(field: TreeField, depth: number, isLast: boolean, start = NO_SPAN, end = NO_SPAN) {
    this.field = field;
    this.depth = depth;
    this.isLast = isLast;
    this.start = start;
    this.end = end;
    this.expectedEnd = end;
  }
}

export function treeField(name: string, type: string, more: Partial<TreeField> = {}): TreeField {
  return { name, type, about: '', style: 'name', isElement: false, hasValue: true, lengthEncoding: '', isError: false, ...more };
}

/** The fields of a plan, by the ids of its nodes. */
export function treeFields(plan: MessagePlan): TreeField[] {
  const elements = new Set(plan.nodes.map((node) => node.element));
  const sections = new Set([plan.root, ...plan.root.fields]);
  return plan.nodes.map((node) =>
    treeField(node.name, node.type, {
      about: node.about,
      style: node === plan.root ? 'heading' : 'name',
      isElement: elements.has(node),
      hasValue: !sections.has(node),
      lengthEncoding: lengthEncoding(node),
      isError: node.names === errorNames,
    }),
  );
}

function lengthEncoding({ kind, compact, varintLength }: PlanNode): string {
  if (compact) return 'compact, len+1';
  if (varintLength) return 'varint len';
  return kind === Kind.string ? 'int16 len' : 'int32 len';
}
