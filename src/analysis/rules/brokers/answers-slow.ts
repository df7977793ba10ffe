import { message } from '../../../printed/message.ts';
import { apiKeysOf } from '../../../schema/api-keys.ts';
import { attributed } from '../../findings/coverage.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, isAfter } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import { Server } from '../../model/server.ts';
import type { PartitionChange, PartitionState } from '../../model/topics.ts';
import { TIMEOUT_MILLIS } from '../../timings.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { minIsrErrors } from '../requests/shared/blame.ts';
import { reportableErrors } from '../requests/shared/triage.ts';
import { waitsByCause } from './shared/outages.ts';
import { describeWaits, type Wait, waitsByFault } from './shared/waits.ts';

/** One late response may be of a broker that was busy for a moment. */
const MIN_RESPONSES = 5;
/** A healthy broker responds to these within milliseconds; admin operations may take their time. */
const promptApis = apiKeysOf(
  'Produce',
  'Fetch',
  'Metadata',
  'ListOffsets',
  'OffsetFetch',
  'OffsetCommit',
  'Heartbeat',
  'ApiVersions',
  'DescribeConfigs',
);

export const answersSlow: Rule = {
  code: 'answers-slow',
  docs: {
    title: 'Slow responses',
    what:
      'Responses were more than a second late. Time that a request allows the broker to wait, such as fetch.max.wait.ms, is not ' +
      'counted.',
    routineWhen: 'It happens only a few times, for example while a broker starts.',
    action:
      "If only offset commits and Produce requests with acks=all are late, check the followers. Otherwise check this broker's disks, " +
      'CPU and request queue.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'change-broke-requests', 'isr-shrunk', ...networkCauses],
  *find(cluster) {
    for (const [fault, all] of waitsByFault(cluster)) {
      const [wait, ...others] = all.filter(({ outcome }) => outcome === 'late');
      if (wait === undefined) continue;
      const { apis, clients, longest, members } = describeWaits([wait, ...others]);
      yield {
        ...members,
        message: message`${say.counted(members.count, 'response')} to ${apis} of ${clients} came late, by up to ${longest}`,
        see: see.lines('all', ['--slower-than', '1s', '--server', wait.origin.server.address]),
        explainedBy: [fault],
      };
    }
    for (const [cause, all] of waitsByCause(cluster)) {
      const isExplained = !(cause instanceof Server);
      // The finding of an outage says what was late at the broker itself.
      const counts = ({ origin }: Wait) => (isExplained ? !cause.servers.includes(origin.server) : promptApis.has(origin.apiKey));
      const [wait, ...others] = all.filter((each) => each.outcome === 'late' && counts(each));
      if (wait === undefined) continue;
      const { servers, apis, longest, members } = describeWaits([wait, ...others]);
      const isOften = members.count >= MIN_RESPONSES;
      if (!isExplained && !isOften && members.harm === null) continue;
      const needIsr = wait.needsIsr && others.every(({ needsIsr }) => needsIsr);
      const shrunk = needIsr && !isExplained ? shrunkAfter(cluster, wait) : [];
      const { server } = wait.origin;
      const broker = say.brokerNode(cluster.brokers.nodeAt(server), server);
      const seen = message`${say.counted(members.count, 'response')} of ${broker} to ${apis} came late, by up to ${longest}`;
      const hint = needIsr ? '; they wait for the whole ISR, so a follower may be the slow one' : '';
      yield {
        ...members,
        message: isExplained
          ? message`${servers} waited for that follower: ${say.counted(members.count, 'response')} to ${apis} took up to ${longest}`
          : attributed(cluster, server, { blamed: message`${seen}${hint}`, seen }),
        see: see.lines('all', ['--slower-than', '1s', '--server', server.address]),
        harm: isOften || shrunk.length > 0 ? members.harm : null,
        subjects: [wait, ...others].map(({ origin }) => origin.client),
        explainedBy: [cause, ...shrunk, ...(needIsr ? belowMinIsr(cluster, wait) : [])],
      };
    }
  },
};

/** A leader responds as soon as the follower that it waits for is out of the ISR, and clients see that at their next metadata refresh. */
function shrunkAfter({ topics, brokers }: Cluster, { origin }: Wait): PartitionState[] {
  const explains = ({ from, to }: PartitionChange) =>
    to.isr.length < from.isr.length &&
    to.leader === brokers.nodeAt(origin.server) &&
    isAfter(to.since, origin.first) &&
    elapsed(origin.last, to.since) < TIMEOUT_MILLIS;
  return topics.changes
    .all()
    .filter(explains)
    .map(({ to }) => to);
}

/** Why the ISR was smaller than min.insync.replicas during a wait: the high watermark stands still then (KIP-966). */
function belowMinIsr(cluster: Cluster, { origin }: Wait) {
  return reportableErrors(cluster)
    .filter(
      ({ failure: { code, first, last } }) =>
        minIsrErrors.has(code) && isAfter(last, origin.first) && elapsed(origin.last, first) < TIMEOUT_MILLIS,
    )
    .flatMap(({ cause }) => cause ?? []);
}
