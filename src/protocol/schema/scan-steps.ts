import { Kind, type MessagePlan, type PlanNode } from './plan.ts';

/** What follows the length or count that a step reads. */
export const ScanPayload = {
  nothing: 0,
  /** That many bytes. */
  content: 1,
  /** That many bytes of record batches. */
  records: 2,
  /** That many array elements. The steps from here up to `jump` describe one element. */
  elements: 3,
  /** The end of an element: continue at `jump` if the array has another. This step reads no number. */
  nextElement: 4,
} as const;
export type ScanPayload = (typeof ScanPayload)[keyof typeof ScanPayload];

/** The `numberBytes` of an unsigned varint, of which only the first byte is certain to exist. */
export const VARINT = 1;

/** One step of a scan: `fixedBytes` of fixed-size fields, then a length or count of `numberBytes`. */
export interface ScanStep {
  readonly fixedBytes: number;
  readonly numberBytes: 0 | typeof VARINT | 2 | 4;
  /** 1 for compact lengths, which are sent plus one (KIP-482). */
  readonly bias: number;
  readonly follows: ScanPayload;
  jump: number;
}

const compiled = new WeakMap<MessagePlan, readonly ScanStep[] | null>();

/**
 * Flattens a plan to a list of its lengths and counts, so that `pipeline/kafka/record-scan.ts` can follow a streaming frame and pause at
 * any byte. Null for a message without records.
 */
export function scanSteps(plan: MessagePlan): readonly ScanStep[] | null {
  const known = compiled.get(plan);
  if (known !== undefined) return known;
  const steps = plan.nodes.some(({ kind }) => kind === Kind.records) ? flatten(plan) : null;
  compiled.set(plan, steps);
  return steps;
}

function flatten(plan: MessagePlan): ScanStep[] {
  const steps: ScanStep[] = [];
  let fixedBytes = 0;
  const step = (follows: ScanPayload, numberBytes: ScanStep['numberBytes'], bias = 0) => {
    const added = { fixedBytes, numberBytes, bias, follows, jump: 0 };
    fixedBytes = 0;
    steps.push(added);
    return added;
  };
  const length = (follows: ScanPayload, { compact, kind }: PlanNode) =>
    compact ? step(follows, VARINT, 1) : step(follows, kind === Kind.string ? 2 : 4);
  const repeat = (count: ScanStep, addElement: () => void) => {
    const first = steps.length;
    addElement();
    step(ScanPayload.nextElement, 0).jump = first;
    count.jump = steps.length;
  };
  const addTaggedField = () => {
    step(ScanPayload.nothing, VARINT);
    step(ScanPayload.content, VARINT);
  };
  const add = (node: PlanNode): void => {
    const { kind, size } = node;
    if (size > 0) fixedBytes += size;
    else if (kind === Kind.string || kind === Kind.bytes) length(ScanPayload.content, node);
    else if (kind === Kind.records) length(ScanPayload.records, node);
    else if (kind === Kind.array) repeat(length(ScanPayload.elements, node), () => add(node.element as PlanNode));
    else if (kind === Kind.tags) repeat(step(ScanPayload.elements, VARINT), addTaggedField);
    else if (kind === Kind.struct && !node.nullable) node.fields.forEach(add);
    else throw new Error(`${plan.name}.${node.name} can't be scanned`);
  };
  add(plan.root);
  return steps;
}
