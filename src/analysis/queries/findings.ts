import { messageText, withMessages } from '../../printed/message.ts';
import type { FindingRow } from '../../printed/rows.ts';
import { isoTime } from '../../printed/time.ts';
import { type Linked, link } from '../findings/link.ts';
import { joined } from '../findings/say.ts';
import type { PacketNames } from '../instants.ts';
import { withConfigValues } from '../rules/configs/shared/config-values.ts';
import { rules } from '../rules/index.ts';
import { chosenFindings } from '../scope/chosen-findings.ts';
import type { Scope } from '../scope/scope.ts';
import { suggestion } from '../scope/suggestion.ts';

/** What the rules find in the whole capture, and the scope chooses: the worst first, and each symptom behind its cause. */
export function findingsIn(scope: Scope, packets: PacketNames): { readonly linked: Linked; readonly row: FindingRow }[] {
  const all = link(
    rules.flatMap((rule) =>
      Array.from(rule.find(scope.cluster), (finding) => ({ rule, finding: withConfigValues(scope.cluster, finding) })),
    ),
  );
  const ids = new Map(all.map((linked, index) => [linked, `f${index + 1}`]));
  const chosen = chosenFindings(all, scope);
  return all
    .filter((linked) => chosen.has(linked))
    .map((linked) => {
      const { rule, cause } = linked;
      const {
        message: said,
        doubt,
        count,
        first,
        last,
        proof,
        see,
        harm,
        subjects,
        explainedBy,
        beganBy,
        until,
        ...members
      } = linked.finding;
      const message = joined('; ', said, !harm && cause === null && doubt);
      const row: FindingRow = {
        type: 'finding',
        code: rule.code,
        severity: harm && cause === null ? 'problem' : 'notice',
        text: messageText(message).replace(/^(broker|server|group|topic)\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1)),
        count,
        firstTime: first && isoTime(first),
        lastTime: last && isoTime(last),
        ...(first !== null && 'number' in first ? packets.ref(first) : { packet: null }),
        ...members,
        see: suggestion(linked.finding, scope),
        id: ids.get(linked) as string,
        causedBy: cause && (ids.get(cause) as string),
      };
      return { linked, row: withMessages(row, { text: message }) };
    });
}

export function findingRows(scope: Scope, packets: PacketNames): FindingRow[] {
  return findingsIn(scope, packets).map(({ row }) => row);
}
