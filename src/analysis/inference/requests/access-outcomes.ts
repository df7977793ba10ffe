import { isAfter } from '../../../request/instants.ts';
import { accessControlAt } from '../../entities/access.ts';
import type { Period } from '../../entities/entry-history.ts';
import type { Operation } from '../../entities/operations.ts';
import type { Model } from '../../model/model.ts';

/** The state of an ACL (whether it exists) or of a quota (its value, or null if it isn't set). */
type State = boolean | number | null;

/** What became of an ACL or a quota after an operation on it. Null for other operations. */
export function accessOutcome(model: Model, operation: Operation) {
  const { request } = operation;
  const outcome = <Entry>(periods: readonly Period<unknown, Entry>[], own: State, stateOf: (entry: Entry | null) => State) => {
    const end = stateOf(periods.at(-1)?.entry ?? null);
    return {
      /** The same object for all operations on one ACL or quota. */
      target: periods,
      end,
      stillHolds: end === own,
      /** The first later period with another state. */
      replacement: () => periods.find(({ first, entry }) => isAfter(first, request.sentAt) && stateOf(entry) !== own),
    };
  };
  if ('acl' in operation) {
    const periods = accessControlAt(model, request.server).acls.periodsOf(operation.acl);
    return outcome(periods, operation.kind === 'acl-created', (acl) => acl !== null);
  }
  if (operation.kind !== 'quota') return null;
  return outcome(accessControlAt(model, request.server).quotas.periodsOf(operation), operation.value, (quota) => quota?.value ?? null);
}
