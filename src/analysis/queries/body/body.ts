// This folder builds the body of `summary`: a block for each topic with its writers and readers, and a line for each described resource.
// It states facts and names no cause. The numbers come from `../shared/`, like those of the pages.

import type { BodyRow } from '../../../contract/block-rows.ts';
import { SECTION_ROWS } from '../../../wording/description.ts';
import type { Details } from '../../model/details/details.ts';
import { chosenFindings } from '../../scope/chosen-findings.ts';
import type { ConfigOptions } from '../config-members.ts';
import { linkedFindings } from '../findings.ts';
import { ScopeFacts, type SectionStyle } from '../shared/scope-facts.ts';
import { TrafficQuery } from '../traffic.ts';
import { configBlocks, type DependsOn } from './configs.ts';
import { Relevance } from './relevance.ts';
import { topicBlocks } from './topics.ts';

/** What the body needs from the command that prints it. */
export interface BodyStyle {
  /** No list is shortened. */
  readonly isFull: boolean;
  readonly dependsOn: DependsOn;
}

export function bodyFacts(
  options: ConfigOptions & { readonly details: Details; readonly isFull: boolean },
  clock: SectionStyle['clock'],
): ScopeFacts {
  const maxRows = options.isFull ? Number.POSITIVE_INFINITY : SECTION_ROWS;
  return new ScopeFacts({ ...options, hasKey: null }, { clock, explain: () => null, maxRows });
}

/** A section without anything to show has no row. */
export function* bodyRows(facts: ScopeFacts, dependsOn: DependsOn): Generator<BodyRow> {
  const { scope } = facts;
  const findings = [...chosenFindings(linkedFindings(scope.model), scope)];
  const relevance = new Relevance(facts, findings, new TrafficQuery(scope).uses);
  for (const row of [topicBlocks(facts, relevance), configBlocks(facts, relevance, dependsOn)])
    if (row.blocks.length + row.remarks.length > 0) yield row;
  const apiKeys = findings.flatMap(({ finding: { evidence } }) => (evidence?.view === 'lines' ? [...(evidence.apis ?? [])] : []));
  if (apiKeys.length > 0) yield { type: 'finding-apis', apiKeys: [...new Set(apiKeys)] };
}
