import type { ConfigWrite } from '../../../configs/facts.ts';
import { isCreation, replacesAll } from '../../../configs/writes.ts';
import type { AlterationRow } from '../../../contract/rows.ts';
import type { Model } from '../../model/model.ts';
import { alterationRow } from '../shared/configs/config-writes.ts';
import type { TimelineOptions } from './broker-values.ts';

const TOPIC_ALREADY_EXISTS = 36;

/** The writes that got an error or no response, and that no change names. These rows are passed only to the tables of `timeline`. */
export function* failedWriteRows(model: Model, options: TimelineOptions): Generator<AlterationRow> {
  const { scope, onlyChanges } = options;
  const choice = scope.filter?.writes ?? null;
  const writesWithChanges = new Set(model.configs.changes().map(({ madeBy }) => madeBy));

  for (const write of model.configs.writes()) {
    if (!hasFailed(write) || writesWithChanges.has(write) || !scope.selectsRequest(write)) continue;
    // Many applications try to create their topics at every start.
    if (onlyChanges && write.errorCode === TOPIC_ALREADY_EXISTS) continue;

    const edits = write.edits.filter(({ key }) => choice?.hasKey(write.resource, key) ?? true);
    const omitsSelectedKey = replacesAll(write) && !isCreation(write) && (choice?.hasAnyKey(write.resource) ?? true);
    if (edits.length > 0) yield alterationRow({ ...write, edits }, model, options);
    else if (omitsSelectedKey) yield alterationRow(write, model, options);
  }
}

function hasFailed({ errorCode, validateOnly }: ConfigWrite): boolean {
  return errorCode === null ? !validateOnly : errorCode !== 0;
}
