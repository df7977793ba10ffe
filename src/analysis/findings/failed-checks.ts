import type { FindingCode } from '../../contract/findings.ts';
import type { Model } from '../model/model.ts';
import type { Rule } from './rule.ts';

// A bug in one rule must not cost the rest of the answer. The finding `check-failed` names the rule, and a command also reports the error.

const failures = new WeakMap<Model, Map<FindingCode, unknown>>();

/** What the rules have thrown for this model. The map fills as they run, and doesn't keep the model alive. */
export function failedChecks(model: Model): Map<FindingCode, unknown> {
  const errors = failures.get(model) ?? new Map<FindingCode, unknown>();
  failures.set(model, errors);
  return errors;
}

/** Runs code of a rule. If that throws, records the error and returns undefined. */
export function tryRule<Result>(model: Model, { code }: Rule, run: () => Result): Result | undefined {
  try {
    return run();
  } catch (error) {
    failedChecks(model).set(code, error);
    return undefined;
  }
}
