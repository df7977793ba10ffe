import type { Scope } from '../../analysis/scope/scope.ts';
import { hidesTraffic } from '../../contract/unread.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { inReadPart } from '../../wording/unread.ts';
import type { Parsed } from '../arguments/command.ts';
import type { describeOptions, diffOptions, summaryOptions, timelineOptions } from '../arguments/options.ts';

/** The choices of `--rows` in the commands that analyse a capture. */
export type RowType = NonNullable<
  Parsed<typeof summaryOptions | typeof describeOptions | typeof timelineOptions | typeof diffOptions>['rows']
>;

/** What the rows of each type are, and what a capture needs to show them. Null if the command itself explains an empty result. */
const MEANINGS: Readonly<Record<RowType, string | null>> = {
  capture: 'the totals of the captures',
  finding: 'known faults and notable events; other faults are not checked',
  failure: 'errors and failed connection attempts that no finding reports',
  api: 'the requests of each API',
  client: 'the clients that sent DescribeConfigs; --rows profile lists all clients',
  refusal: 'DescribeConfigs requests that got an error; --rows failure and --rows finding have other errors',
  alteration: 'requests that write configs',
  created: 'requests that create topics',
  unsupported: "requests in versions that the broker doesn't support",
  belowKafka4: 'requests in versions that Kafka 4 rejects',
  rebalance: "the rebalances of groups, which only the traffic of a group's coordinator shows",
  notKafka: 'connections without plaintext Kafka traffic',
  tls: 'TLS connections, by listener',
  path: 'the network paths between clients and servers',
  exposure: 'secrets that were sent in plain text; a login before the capture is not seen',
  topic: 'the topics that were written or read',
  flow: 'what each client wrote to a topic or read from it',
  partition: 'the traffic of each partition',
  group: "each group's lag in a topic, which is unknown without its committed offsets",
  lag: "each group's lag in a partition, which is unknown without its committed offsets",
  load: "the largest shares of the clients' requests and bytes",
  openConnections: 'the services with the most open connections at the end',
  profile: 'what each client did, and its settings',
  broker: 'the brokers, with the records that they took and served',
  replica: 'the followers of partitions',
  lastValue: 'the last known values of configs',
  value: 'the values that DescribeConfigs responses gave',
  history: 'changes of configs, which are seen only if a config is written, or read before and after',
  change: 'changes of configs between two DescribeConfigs responses',
  aclChange: 'ACLs that were created or deleted',
  quotaChange: 'quotas that were set or removed',
  unseen: 'reasons why the result may be incomplete',
  difference: null,
  // The sides are the two arguments of `diff`. With `'topic:staging.*' 'topic:prod.*'`, the partner of `staging.a` is `prod.a`.
  unpaired: 'topics or groups without a partner, if the sides are patterns',
};

/** The types of rows that a capture can have even if no Kafka request could be read. */
const NETWORK_TYPES: readonly RowType[] = ['notKafka', 'tls', 'path', 'openConnections', 'unseen'];

/**
 * The note for when `--rows` finds nothing. It says that there are no such rows, or that the capture can't tell, and then what the rows
 * mean. Null for a type whose command explains an empty result itself.
 */
export function noRowsText(type: RowType, scope: Scope): string | null {
  const meaning = MEANINGS[type];
  if (meaning === null) return null;

  const doubt = doubtAbout(type, scope);
  if (doubt !== null) return `Can't tell if there are such rows: ${doubt}. Rows of type ${type} are ${meaning}.`;

  const { filter, model } = scope;
  const hasUnreadPart = !NETWORK_TYPES.includes(type) && model.capture.record?.unread.some(hidesTraffic) === true;
  return `No rows of type ${type}${filter === null ? '' : ' match'}${inReadPart(hasUnreadPart)}. They are ${meaning}.`;
}

/** Why the capture can't show whether there are rows of a type; null if it can. */
function doubtAbout(type: RowType, { model, filteredCounts }: Scope): string | null {
  if (model.capture.record?.frames.requests === 0 && !NETWORK_TYPES.includes(type)) return 'no Kafka request could be read';

  // The outer `requests` is a group of stores that count only the exchanges that match the filter. The inner one is a store in that group.
  const { requests: requestStore } = filteredCounts.requests;
  // By API key, a version that Kafka 4 rejects, and that was the broker's highest. The client itself may support a newer version.
  const versionsLimitedByBroker = requestStore.oldBrokerMaximums;
  if (type !== 'belowKafka4' || versionsLimitedByBroker.size === 0) return null;

  const versions = Array.from(versionsLimitedByBroker, ([apiKey, version]) => `${apiNameOf(apiKey)} v${version}`);
  return `clients sent ${versions.join(', ')}, but their broker offers nothing newer`;
}
