import { findingCodes } from '../../contract/findings.ts';
import { diagnosticCodes } from '../../diagnostics.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { quotaKeys } from '../../protocol/schema/quotas.ts';

/** The names that `explain` accepts, apart from config keys. */
export function explainedNames(): string[] {
  return [
    ...new Set([...apiNames.values(), ...errorNames.values(), ...findingCodes, ...Object.keys(diagnosticCodes), ...quotaKeys.keys()]),
  ];
}
