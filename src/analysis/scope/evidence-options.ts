import { unique } from '../../base/collections.ts';
import { filterWords, type OptionWords } from '../../base/text/filter-words.ts';
import { LATE_MILLIS } from '../../contract/exchange-timing.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { exactPattern } from '../../wording/exact-pattern.ts';
import { Group } from '../entities/groups/groups.ts';
import { Topic } from '../entities/topics/topics.ts';
import type { Evidence, EvidenceSelection } from '../findings/evidence.ts';
import { resourceOf } from './names.ts';
import { clientIdPattern, MAX_OPTION_VALUES } from './narrowed-selection.ts';

const outcomeFilters = {
  late: { delayedBy: `${LATE_MILLIS / 1000}s` },
  overdue: { status: 'overdue' },
  'given-up': { status: 'unanswered' },
};

/** The command-line options that select a finding's evidence, such as `--client-id a`. Undefined members give no option. */
export function evidenceOptions(evidence: Evidence): OptionWords[] {
  const { host, server, resource, configKey, errors = [], outcome } = evidence;
  const errorList = unique(errors, (code) => errorNames.get(code) ?? code);

  return filterWords({
    clientId: clientIdOption(evidence),
    client: host,
    server: server?.address,
    ...(resource && resourceFilter(resource)),
    key: configKey && exactPattern(configKey),
    error: errorList.length > 0 ? errorList.join() : undefined,
    ...(outcome && outcomeFilters[outcome]),
  });
}

/** The value of `--client-id`, if the command has one. */
export function clientIdOption({ clients = [], counted }: EvidenceSelection): string | undefined {
  const clientIds = unique(clients, ({ id }) => id);
  // A command for exactly the requests that the finding counted may list several client ids. A command for context names at most one.
  const maxClientIds = counted ? MAX_OPTION_VALUES : 1;
  return clientIds.length <= maxClientIds ? clientIdPattern(clientIds) : undefined;
}

export function resourceFilter(resource: NonNullable<Evidence['resource']>): object {
  if (resource instanceof Topic) return { topic: exactPattern(resource.name) };
  if (resource instanceof Group) return { group: exactPattern(resource.id) };

  const { typeName, name } = resource;
  if (typeName === 'TOPIC') return { topic: exactPattern(name) };
  // An empty broker name stands for the default of all brokers.
  if (typeName === 'BROKER' && name === '') return { resource: 'broker:' };

  const type = typeName.startsWith('UNKNOWN') ? resourceOf(resource).type : typeName.toLowerCase();
  return { resource: `${type}:${exactPattern(name)}` };
}
