import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { EntryPeriod } from '../../entities/access/entry-history.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { Model } from '../../model/model.ts';

/** The state of an ACL (whether it exists) or of a quota (its value, or null if it isn't set). */
type State = boolean | number | null;

/** What became of an ACL or a quota after an operation on it. Null for other operations. */
export function accessOutcome(model: Model, operation: AdminOperation) {
  const { server, sentAt } = operation.request;
  if ('acl' in operation) {
    const history = accessControlAt(model, server).acls.periodsOf(operation.acl);
    const change = { at: sentAt, newState: operation.kind === 'acl-created' };
    return outcomeOf(change, history, (acl) => acl !== null);
  }

  if (operation.kind === 'quota') {
    const history = accessControlAt(model, server).quotas.periodsOf(operation);
    const change = { at: sentAt, newState: operation.value };
    return outcomeOf(change, history, (quota) => quota?.value ?? null);
  }
  return null;
}

/** `history` has the successive versions of one ACL or quota. A period's entry is null while it doesn't exist. */
function outcomeOf<Entry>(
  change: { readonly at: PacketPosition; readonly newState: State },
  history: readonly EntryPeriod<unknown, Entry>[],
  stateOf: (entry: Entry | null) => State,
) {
  const finalState = stateOf(history.at(-1)?.entry ?? null);
  return {
    /** Identifies the ACL or quota: it is the same object for all operations on it. */
    target: history,
    /** The state at the end of the capture. */
    end: finalState,
    stillHolds: finalState === change.newState,
    /** The first later period with another state. */
    replacement: () => history.find(({ first, entry }) => isAfter(first, change.at) && stateOf(entry) !== change.newState),
  };
}
