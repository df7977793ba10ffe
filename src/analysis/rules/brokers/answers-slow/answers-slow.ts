import { groupBy } from '../../../../base/collections.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { lateResponses } from '../../../inference/brokers/waits.ts';
import { networkFindingCodes } from '../../../inference/network/path-faults.ts';
import type { Model } from '../../../model/model.ts';
import { collectResponses } from './late-responses.ts';
import { findingOfSlowGroup } from './slow-findings.ts';
import { type SlowGroup, slowGroups } from './slow-groups.ts';

// A response is "late" if it was delayed by 1 s or more. It is also "slow" if the server itself took that long, not counting the time
// queued behind earlier requests. A "group" here is the slow responses (`waits`) that make up one finding.

export const answersSlow: Rule = {
  code: 'answers-slow',
  docs: {
    title: 'Slow responses',
    what:
      'Responses were delayed by a second or more. Time that a request allows the broker to wait, such as fetch.max.wait.ms, is not ' +
      'counted. A slow response also delays the requests behind it on its connection. The title counts those too, but the count ' +
      'in NDJSON does not. Each episode is a finding, and ends after a minute without a slow response. ' +
      'Unless a network fault or an outage caused it, an episode needs five slow responses within a minute, or a delay of five seconds.',
    causes: [
      'The broker is short of CPU, its disks are slow, or its request queue is full.',
      'A follower in the ISR is slow. This delays only offset commits, transactions and Produce requests with acks=all.',
      'The network delayed the request or the response.',
    ],
    routineWhen: 'It happens only a few times, for example while a broker starts or another one shuts down.',
    action:
      "If only offset commits and Produce requests with acks=all are late, check the followers. Otherwise check this broker's disks, " +
      'CPU and request queue.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'change-broke-requests', 'isr-shrunk', 'follower-slow', ...networkFindingCodes],
  isUnspecific: true,
  listedAfter: ['broker-stopped', 'broker-unresponsive'],
  find: findSlowResponses,
};

function findSlowResponses(model: Model): Finding[] {
  const groups = [...slowGroups(model)];
  if (groups.length === 0) return [];

  const ungroupedByServer = groupBy(ungroupedResponses(model, groups), ({ request }) => request.server);
  return groups.map((group) => {
    // A finding may also count ungrouped responses that were late at the same servers and time.
    const countedResponses = collectResponses(model, group.waits, ungroupedByServer);
    return findingOfSlowGroup(model, group, countedResponses);
  });
}

/** The late responses that are neither in a group, nor queued behind a response of a group. */
function ungroupedResponses(model: Model, groups: readonly SlowGroup[]) {
  const groupedRequests = new Set(groups.flatMap(({ waits }) => waits.map(({ request }) => request)));
  return lateResponses(model).filter(({ blamedRequest: slowRequest }) => {
    const isGrouped = slowRequest !== null && groupedRequests.has(slowRequest);
    return !isGrouped;
  });
}
