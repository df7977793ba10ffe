import { groupBy, type NonEmpty, sumOf } from '../base/collections.ts';
import { pluralize } from '../base/text/quantities.ts';
import type { ReportStep, StepRow } from '../contract/step-row.ts';
import type { Report } from '../output/report/report.ts';
import { packetKey } from '../wording/report.ts';
import { clientKey, clientNames } from '../wording/steps.ts';

interface Counts {
  readonly errors: number;
  /** The client's rows in the table "Changes". */
  readonly changes: number;
  /** The steps of the kind `change` include any break in the routine, such as a reconnect, a rebalance or a slow response. */
  readonly notableEvents: number;
}

export interface MenuEntry extends Counts {
  readonly key: string;
  readonly name: string;
  readonly label: string;
  readonly steps: NonEmpty<ReportStep>;
}

/** The clients of the trace: first those with errors, then those that changed something in the cluster. */
export function clientMenu(report: Report): MenuEntry[] {
  const names = clientNames(report.steps);
  const authors = groupBy(authorsOfChanges(report), (key) => key);

  const entries = Array.from(groupBy(report.steps, clientKey), ([key, steps]) => {
    const countOf = (kind: StepRow['kind']) => sumOf(steps, (step) => (step.kind === kind ? step.count : 0));
    const counts = { errors: countOf('error'), changes: authors.get(key)?.length ?? 0, notableEvents: countOf('change') };
    const name = names.get(key) ?? key;
    return { key, name, label: `${name} (${remarkOf(counts)})`, steps, ...counts };
  });
  return entries.sort((one, other) => other.errors - one.errors || other.changes - one.changes || other.notableEvents - one.notableEvents);
}

/** The {@link clientKey} of the sender of each change whose request is in the report. */
function authorsOfChanges({ marks, proofs, exchanges, steps }: Report): string[] {
  const exchangesById = new Map(exchanges.map((exchange) => [exchange.id, exchange]));
  return marks.flatMap(({ by, at }) => {
    // Without a request, the evidence is the response in which a reader saw the new value.
    if (by === null || at === null) return [];

    const request = exchangesById.get(proofs[packetKey(at)] ?? '');
    if (request === undefined) return [];

    // Behind a load balancer, only the steps have the client's own host.
    const step = steps.find(({ client, clientId }) => client === request.client && clientId === request.clientId);
    return clientKey(step ?? request);
  });
}

function remarkOf({ errors, changes, notableEvents }: Counts): string {
  const remarks: string[] = [];
  if (errors > 0) remarks.push(pluralize(errors, 'error'));
  if (changes > 0) remarks.push(pluralize(changes, 'change'));
  if (remarks.length > 0) return remarks.join(', ');

  return notableEvents > 0 ? pluralize(notableEvents, 'notable event') : 'routine';
}
