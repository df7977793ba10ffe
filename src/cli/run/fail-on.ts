// The conditions of `--fail-on`. They are tested on the analysis, so that the format and `--rows` can't change the exit code.

import type { ConfigComparison } from '../../analysis/queries/diff.ts';
import { findingsIn } from '../../analysis/queries/findings.ts';
import { incompleteReasons } from '../../analysis/queries/incomplete.ts';
import type { Scope } from '../../analysis/scope/scope.ts';
import { pluralize } from '../../base/text/quantities.ts';
import type { Difference } from '../../library/diff.ts';
import { PacketNames } from '../../request/instants.ts';
import { messageText } from '../../wording/message.ts';
import { ExitCode } from '../exit-code.ts';
import type { Run } from './run.ts';

export function checkSummary(conditions: readonly ('problem' | 'incomplete')[], scope: Scope, run: Run): void {
  for (const condition of conditions)
    run.failOn(condition, condition === 'problem' ? problemReasons(scope, run) : incompleteReasons(scope));
}

/** `comparison` is empty if a side has no configs. */
export function checkDiff(
  conditions: readonly ('difference' | 'incomplete')[],
  difference: Difference,
  comparison: Partial<ConfigComparison>,
  run: Run,
): void {
  if (conditions.length === 0) return;
  const { rows = [], compared = 0 } = comparison;
  const reasons = {
    difference: rows.length === 0 ? [] : [`The two sides differ in ${pluralize(rows.length, 'config')}`],
    incomplete: difference.caveats({ ...comparison, compared }).map(({ explanation }) => explanation),
  };
  for (const condition of conditions) run.failOn(condition, reasons[condition]);
  // A check for config drift must not pass without a comparison.
  if (compared > 0 || run.hasFailed) return;
  const reason = difference.emptySide === null ? 'no config was read on both sides' : 'a side has no matching DescribeConfigs response';
  run.conclude(`nothing to compare: ${reason}`, ExitCode.usage);
}

/** The title of the worst problem, and the number of the others. */
function problemReasons(scope: Scope, { inputs, redactor }: Run): string[] {
  const [worst, ...others] = findingsIn(scope, new PacketNames(inputs.names)).filter(({ row }) => row.severity === 'problem');
  if (worst === undefined) return [];
  const title = redactor?.message(worst.wording.title) ?? messageText(worst.wording.title);
  return [others.length === 0 ? title : `${title} (and ${pluralize(others.length, 'more problem')})`];
}
