import { isCreation, mayBeApplied, replacesAll } from '../../../configs/messages/writes.ts';
import type { AlterationRow } from '../../../contract/rows.ts';
import { TOPIC_ALREADY_EXISTS } from '../../../protocol/schema/effective-error.ts';
import type { Model } from '../../model/model.ts';
import { alterationRow } from '../shared/configs/config-writes.ts';
import type { TimelineOptions } from './broker-values.ts';

/** The writes to a selected config that were refused or only validated. These rows are passed only to the tables of `timeline`. */
export function* unappliedWriteRows(model: Model, options: TimelineOptions): Generator<AlterationRow> {
  const { scope, onlyChanges } = options;
  const choice = scope.filter?.writes ?? null;

  for (const write of model.configs.writes()) {
    const isUnapplied = write.errorCode !== null && !mayBeApplied(write);
    if (!isUnapplied || !scope.selectsRequest(write)) continue;
    // Many applications try to create their topics at every start.
    if (onlyChanges && write.errorCode === TOPIC_ALREADY_EXISTS) continue;

    const edits = write.edits.filter(({ key }) => choice?.hasKey(write.resource, key) ?? true);
    const omitsSelectedKey = replacesAll(write) && !isCreation(write) && (choice?.hasAnyKey(write.resource) ?? true);
    if (edits.length > 0) yield alterationRow({ ...write, edits }, model, options);
    else if (omitsSelectedKey) yield alterationRow(write, model, options);
  }
}
