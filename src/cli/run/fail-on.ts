// The conditions of `--fail-on`. They are tested on the analysis, so that the format and `--rows` can't change the exit code.

import type { ConfigComparison } from '../../analysis/queries/diff/diff.ts';
import { findingsIn } from '../../analysis/queries/shared/findings/findings.ts';
import { incompleteReasons } from '../../analysis/queries/summary/incomplete.ts';
import { TrafficQuery } from '../../analysis/queries/traffic/traffic.ts';
import type { Scope } from '../../analysis/scope/scope.ts';
import { groupByFields } from '../../base/collections.ts';
import { pluralize } from '../../base/text/quantities.ts';
import type { Difference } from '../../library/diff.ts';
import { PacketNames } from '../../request/instants.ts';
import { literal, message, messageText, typed } from '../../wording/message.ts';
import { isRowInTrouble, stateText } from '../../wording/progress.ts';
import { ExitCode } from '../exit-code.ts';
import type { Run } from './run.ts';

export function checkSummary(conditions: readonly ('problem' | 'lag' | 'incomplete')[], scope: Scope, run: Run): void {
  const reasonsOf = { problem: problemReasons, lag: lagReasons, incomplete: incompleteReasons };
  for (const condition of conditions) run.failOn(condition, reasonsOf[condition](scope, run));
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

/** The state of the first group in trouble, and the number of the others. */
function lagReasons(scope: Scope, { redactor }: Run): string[] {
  const rows = [...new TrafficQuery(scope).groups()].filter(isRowInTrouble);
  const [first, ...others] = groupByFields(rows, ({ group, clusterId }) => [group, clusterId]);
  if (first === undefined) return [];

  const [{ group, progress }] = first;
  const words = message`Group ${typed('group', group)} ${literal(stateText(progress))}`;
  const text = redactor?.message(words) ?? messageText(words);
  return [others.length === 0 ? text : `${text} (and ${pluralize(others.length, 'more group')})`];
}
