import { apiFacts } from './api-keys.ts';
import { compileMessage } from './compile.ts';
import { requestHeader, responseHeader } from './headers.ts';
import type { MessagePlan, PlanNode } from './plan.ts';
import { hasVersion } from './versions.ts';

/** One way in which an encoder can deviate from the layout of a message. */
export type LayoutMistake =
  | { readonly kind: 'version'; readonly version: number }
  /** The header has a tagged fields section although it must not, or lacks it (KIP-482). */
  | { readonly kind: 'header'; readonly headerVersion: number }
  /** `path` is like `results[].errorMessage`. The field is missing from every element. */
  | { readonly kind: 'omitted'; readonly path: string; readonly field: PlanNode };

export interface MistakenPlan {
  readonly mistake: LayoutMistake;
  readonly plan: MessagePlan;
}

/** The first version of each header that ends with tagged fields. */
const FLEXIBLE_HEADER = { request: 2, response: 1 };

const knownPlans = new WeakMap<MessagePlan, readonly MistakenPlan[]>();

/** The layouts that a message has after one common mistake, grouped by its kind. */
export function mistakenPlans(plan: MessagePlan): readonly MistakenPlan[] {
  const plans = knownPlans.get(plan) ?? [withOtherHeader(plan), ...inOtherVersions(plan), ...withoutOneField(plan)];
  knownPlans.set(plan, plans);
  return plans;
}

function withOtherHeader(plan: MessagePlan): MistakenPlan {
  const headerVersion = otherHeaderVersion(plan);
  return { mistake: { kind: 'header', headerVersion }, plan: recompile(plan, plan.version, headerVersion) };
}

function* inOtherVersions(plan: MessagePlan): Generator<MistakenPlan> {
  const lastVersion = apiFacts(plan.apiKey)?.lastVersion ?? 0;
  for (let version = 0; version <= lastVersion; version++) {
    if (version === plan.version || !hasVersion(plan.definition.validVersions, version)) continue;

    const mistake = { kind: 'version', version } as const;
    const other = recompile(plan, version, plan.headerVersion);
    yield { mistake, plan: other };
    // The header may be that of the other version too.
    if (other.flexible !== plan.flexible) yield { mistake, plan: recompile(plan, version, otherHeaderVersion(plan)) };
  }
}

function* withoutOneField(plan: MessagePlan): Generator<MistakenPlan> {
  // The fields that chose the plan are there: a request's API key and version, and a response's correlation id.
  const presentFields = plan.side === 'request' ? ['requestApiKey', 'requestApiVersion'] : ['correlationId'];
  for (const [name, field, header] of reducedStructs(plan.header)) {
    if (presentFields.includes(name)) continue;
    yield { mistake: { kind: 'omitted', path: `header.${name}`, field }, plan: { ...plan, header } };
  }
  for (const [path, field, body] of reducedStructs(plan.body)) yield { mistake: { kind: 'omitted', path, field }, plan: { ...plan, body } };
}

/** For each field of a struct, and of the elements of its arrays: its path, the field, and the struct without it. */
function* reducedStructs(struct: PlanNode): Generator<[path: string, field: PlanNode, struct: PlanNode]> {
  for (const [index, field] of struct.fields.entries()) {
    yield [field.jsonName, field, { ...struct, fields: struct.fields.toSpliced(index, 1) }];
    if (field.element === null) continue;

    for (const [path, omitted, element] of reducedStructs(field.element))
      yield [`${field.jsonName}[].${path}`, omitted, { ...struct, fields: struct.fields.with(index, { ...field, element }) }];
  }
}

function otherHeaderVersion({ side, headerVersion }: MessagePlan): number {
  return headerVersion === FLEXIBLE_HEADER[side] ? headerVersion - 1 : FLEXIBLE_HEADER[side];
}

function recompile({ definition, side, frame }: MessagePlan, version: number, headerVersion: number): MessagePlan {
  const lacksSizePrefix = frame === null;
  return compileMessage(definition, version, side === 'request' ? requestHeader : responseHeader, headerVersion, lacksSizePrefix);
}
