import { argumentsOf, withCommand, withSuggestedPage } from '../../base/text/filter-words.ts';
import { messageText, withMessages } from '../../contract/message.ts';
import type { FindingRow } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import type { PacketNames } from '../../origin/instants.ts';
import { withCluster } from '../findings/clusters.ts';
import { type Linked, link } from '../findings/link.ts';
import { render, type Wording } from '../findings/render.ts';
import type { Finding } from '../findings/rule.ts';
import { withConfigValues } from '../findings/wording/config-values.ts';
import { derived } from '../model/cluster.ts';
import { rules } from '../rules/index.ts';
import { chosenFindings } from '../scope/chosen-findings.ts';
import type { Scope } from '../scope/scope.ts';
import { suggestedPage } from '../scope/suggested-page.ts';
import { suggestion } from '../scope/suggestion.ts';

export interface Found {
  readonly linked: Linked;
  readonly wording: Wording;
  readonly row: FindingRow;
}

/** Runs the rules on the whole capture. The worst finding is first, and each symptom follows its cause. */
const linkedFindings = derived((cluster) => {
  const completed = (finding: Finding) => withCluster(cluster, withConfigValues(cluster, finding));
  return link(rules.flatMap((rule) => Array.from(rule.find(cluster), (finding) => ({ rule, finding: completed(finding) }))));
});

/** How many problems the filter leaves out. */
export function hiddenProblems(scope: Scope): number {
  const all = linkedFindings(scope.cluster);
  const chosen = chosenFindings(all, scope);
  return all.filter((each) => each.cause === null && each.finding.harm && !chosen.has(each)).length;
}

/** The findings that match the filter, in the order of {@link linkedFindings}. */
export function findingsIn(scope: Scope, packets: PacketNames): Found[] {
  const all = linkedFindings(scope.cluster);
  const ids = new Map(all.map((linked, index) => [linked, `f${index + 1}`]));
  const chosen = chosenFindings(all, scope);
  return all
    .filter((linked) => chosen.has(linked))
    .map((linked) => {
      const { rule, finding, cause } = linked;
      const { count, first, last, harm } = finding;
      const wording = render(linked);
      const command = suggestion(finding, scope);
      const row: FindingRow = {
        type: 'finding',
        code: rule.code,
        severity: harm && cause === null ? 'problem' : 'notice',
        text: messageText(wording.text),
        title: messageText(wording.title),
        count,
        firstTime: first && isoTime(first),
        lastTime: last && isoTime(last),
        ...(first !== null && 'number' in first ? packets.ref(first) : { packet: null }),
        ...optionalMembers(finding),
        see: command === null ? [] : argumentsOf(command),
        id: ids.get(linked) as string,
        causedBy: cause && (ids.get(cause) as string),
      };
      withSuggestedPage(row, suggestedPage(finding, scope));
      return { linked, wording, row: withCommand(withMessages(row, { ...wording }), command) };
    });
}

function optionalMembers({ client, server, clusterId, clientId, principal, resourceTypeName, resourceName }: Finding): Partial<FindingRow> {
  const members = {
    client,
    server: server?.address,
    serverName: server?.name ?? undefined,
    clusterId,
    clientId,
    principal,
    resourceTypeName,
    resourceName,
  };
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined));
}

export function findingRows(scope: Scope, packets: PacketNames): FindingRow[] {
  return findingsIn(scope, packets).map(({ row }) => row);
}
