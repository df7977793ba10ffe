// The conditions of `--fail-on`. They are tested on the analysis, so that the format and `--rows` can't change the exit code.
// Test them before printing, which a closed pipe may end.

import * as say from '../../analysis/names/say.ts';
import type { ConfigComparison } from '../../analysis/queries/diff/diff.ts';
import { findingsIn } from '../../analysis/queries/shared/findings/findings.ts';
import { incompleteReasons } from '../../analysis/queries/summary/incomplete.ts';
import { TrafficQuery } from '../../analysis/queries/traffic/traffic.ts';
import type { Scope } from '../../analysis/scope/scope.ts';
import { pluralize } from '../../base/text/quantities.ts';
import type { Difference } from '../../library/diff.ts';
import { PacketNames } from '../../request/instants.ts';
import type { Message } from '../../wording/message.ts';
import { literal, message, messageText, typed } from '../../wording/message.ts';
import { isTrouble, stateText } from '../../wording/progress.ts';
import { ExitCode } from '../exit-code.ts';
import type { Run } from './run.ts';

export function checkSummary(conditions: readonly ('problem' | 'lag' | 'incomplete')[], scope: Scope, run: Run): void {
  for (const condition of conditions) {
    if (condition === 'lag') checkLag(scope, run);
    else failOn(run, condition, condition === 'problem' ? problemReasons(scope, run) : incompleteReasons(scope));
  }
}

/** `comparison` is empty if a side has no configs. */
export function checkDiff(
  conditions: readonly ('difference' | 'incomplete')[],
  difference: Difference,
  comparison: Partial<ConfigComparison>,
  run: Run,
): void {
  if (conditions.length === 0) return;
  const { rows = [], unpaired = [], compared = 0 } = comparison;
  const missingCount = unpaired.filter(({ isPartnerMissing }) => isPartnerMissing).length;
  const reasons = {
    difference: [
      ...(rows.length === 0 ? [] : [`The two sides differ in ${pluralize(rows.length, 'config')}`]),
      ...(missingCount === 0 ? [] : [`The partner of ${pluralize(missingCount, 'topic')} does not exist`]),
    ],
    incomplete: difference.caveats({ ...comparison, compared }).map(({ explanation }) => explanation),
  };
  for (const condition of conditions) failOn(run, condition, reasons[condition]);
  // A check for config drift must not pass without a comparison.
  if (compared > 0 || run.hasFailed) return;
  const reason = difference.emptySide === null ? 'no config was read on both sides' : 'a side has no matching DescribeConfigs response';
  run.outcome.conclude({ text: `nothing to compare: ${reason}`, exitCode: ExitCode.usage });
}

function failOn({ outcome }: Run, condition: string, reasons: readonly string[]): void {
  if (reasons.length > 0) outcome.conclude({ condition, text: [...new Set(reasons)].join('. '), exitCode: ExitCode.conditionHolds });
}

/** The title of the worst problem, and the number of the others. */
function problemReasons(scope: Scope, { inputs, redactor }: Run): string[] {
  const [worst, ...others] = findingsIn(scope, new PacketNames(inputs.names)).filter(({ row }) => row.severity === 'problem');
  if (worst === undefined) return [];
  const title = redactor?.message(worst.wording.title) ?? messageText(worst.wording.title);
  return [others.length === 0 ? title : `${title} (and ${pluralize(others.length, 'more problem')})`];
}

/** A script takes the exit code 0 for health, so stderr says which groups that doesn't cover. */
function checkLag(scope: Scope, run: Run): void {
  const textOf = (words: Message) => run.redactor?.message(words) ?? messageText(words);
  const note = (words: Message) => run.outcome.conclude({ condition: 'lag', text: textOf(words) });

  const states = new TrafficQuery(scope).states();
  if (states.length === 0) {
    const reason = scope.filter === null ? 'the capture shows no consumer group' : 'no consumer group matches the filters';
    note(message`No lag was checked, because ${literal(reason)}`);
  }

  const [first, ...others] = states.filter(({ progress }) => isTrouble(progress));
  if (first !== undefined) {
    const text = textOf(message`Group ${typed('group', first.group)} ${literal(stateText(first.progress))}`);
    failOn(run, 'lag', [others.length === 0 ? text : `${text} (and ${pluralize(others.length, 'more group')})`]);
  }

  const unjudged = states.filter(({ progress }) => progress === 'unknown');
  if (unjudged.length > 0)
    note(message`Could not judge ${groupList(unjudged)}, whose progress is unknown. For the reason, run describe group NAME`);

  const partlyJudged = states.filter(({ isProgressPartial }) => isProgressPartial);
  if (partlyJudged.length === 0) return;
  note(message`Passed for ${groupList(partlyJudged)}, but only in the partitions whose lag could be measured`);
}

function groupList(states: readonly { readonly group: string }[]): Message {
  const names = states.map(({ group }) => message`${typed('group', group)}`);
  return message`${say.plural(names.length, 'group')} ${say.list(names)}`;
}
