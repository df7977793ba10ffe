import { diagnosticCodes } from '../../diagnostics.ts';
import { findingCodes } from '../../printed/findings.ts';
import { apiNames } from '../../schema/api-keys.ts';
import { errorNames } from '../../schema/error-codes.ts';
import { quotaKeys } from '../../schema/quotas.ts';

/** Everything that `explain` takes by name. */
export function explainedNames(): string[] {
  return [
    ...new Set([...apiNames.values(), ...errorNames.values(), ...findingCodes, ...Object.keys(diagnosticCodes), ...quotaKeys.keys()]),
  ];
}
