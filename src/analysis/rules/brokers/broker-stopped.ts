import { sumOf } from '../../../printed/grouped.ts';
import { type Message, message } from '../../../printed/message.ts';
import { apiKeysOf, FETCH, PRODUCE } from '../../../schema/api-keys.ts';
import { attributed } from '../../findings/coverage.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed } from '../../instants.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import { describeOutage } from './shared/outage-finding.ts';
import { type Outage, outages } from './shared/outages.ts';
import { HANDOVER_MILLIS, type Stop } from './shared/stops.ts';

const quorumApis = apiKeysOf('Vote', 'BeginQuorumEpoch', 'EndQuorumEpoch', 'BrokerHeartbeat');

export const brokerStopped: Rule = {
  code: 'broker-stopped',
  docs: {
    title: 'Broker stopped',
    what: 'A broker closed all its connections because it was shut down, was killed, or crashed.',
    routineWhen: 'It is a controlled shutdown, as in a rolling restart, and clients reach the new leaders within seconds.',
    action: "If the stop was not planned, read the broker's log at that time. Also check its host's kernel log for the OOM killer.",
  },
  *find(cluster) {
    for (const outage of outages(cluster).filter(({ kind }) => kind !== 'unresponsive')) {
      const { broker, clients, millis, delay, members } = describeOutage(cluster, outage);
      const closed = outage.stops.flatMap((stop) => stop.closed);
      const failed = sumOf(outage.stops, (stop) => stop.failed.length);
      const isHarmless = mayBeReplaced(cluster, outage, failed);
      const { back } = outage;
      const isGone = outage.kind === 'stopped' || closed.length > 0;
      yield {
        ...members,
        message: say.joined(
          '; ',
          message`${broker} ${howItStopped(cluster, outage)}`,
          delay?.effect ?? (!isHarmless && failed > 0 && message`${say.counted(failed, 'connection attempt')} failed`),
          back === null ? isGone && message`it was not seen again` : message`it was back within ${say.duration(millis)}`,
        ),
        count: closed.length || 1,
        ...(closed[0] && { client: closed[0].client }),
        see: see.steps(['--server', outage.seenAt.address]),
        harm: delay ?? (isHarmless ? null : { kind: 'blocked', clients: clients, millis }),
      };
    }
  },
};

function howItStopped(cluster: Cluster, outage: Outage): Message {
  const { kind, stops, hasHandedOver } = outage;
  if (hasHandedOver || stops.some(({ handover }) => handover)) return message`handed over its partitions in a controlled shutdown`;
  if (kind === 'shutdown') return message`asked for a controlled shutdown${stops.length > 0 ? ', and stopped' : ''}`;
  // A leader doesn't see how its follower went down.
  if (stops.length === 0) return message`stopped fetching as a follower and closed its connection: it went down, most likely`;
  const stopped = message`closed all its connections at once: it stopped`;
  const blamed = stops.some(({ isAbrupt }) => isAbrupt)
    ? message`${stopped}, with no sign of a controlled shutdown`
    : message`${stopped}, and the capture ${beganTooLate(cluster, outage) ? 'began too late to' : 'does not'} show how`;
  const areResets = stops.every(({ closed }) => closed.every(({ isReset }) => isReset));
  return areResets ? attributed(cluster, outage.seenAt, { blamed, seen: message`had all its connections reset at once` }) : blamed;
}

/** The servers that transferred records, and whether the cluster has only one broker. */
const service = derived((cluster) => ({
  serving: [...cluster.servers.states.values()].filter(({ apis }) => apis.has(PRODUCE) || apis.has(FETCH)),
  isAlone: cluster.brokers.count === 1,
}));

/** Whether others may have taken over without harm: other brokers after a handover, or the other voters from a controller. */
function mayBeReplaced(cluster: Cluster, outage: Outage, failedAttempts: number): boolean {
  const { serving, isAlone } = service(cluster);
  const wasIdle = outage.stops.length > 0 && !outage.stops.some(({ wasBusy }) => wasBusy);
  const isServedElsewhere =
    wasIdle && serving.some(({ server, lastResponse }) => !outage.servers.includes(server) && elapsed(outage.first, lastResponse) > 0);
  const isUnclear = outage.stops.length > 0 && failedAttempts === 0 && !outage.stops.some(({ isAbrupt }) => isAbrupt);
  const mayBePlanned = outage.kind === 'shutdown' || isUnclear || isServedElsewhere || beganTooLate(cluster, outage);
  return (mayBePlanned && (failedAttempts === 0 || !isAlone)) || isController(cluster, outage);
}

function isController(cluster: Cluster, { servers }: Outage): boolean {
  return (
    servers.length > 0 && servers.every((server) => [...quorumApis].some((apiKey) => cluster.servers.states.get(server)?.apis.has(apiKey)))
  );
}

function beganTooLate({ capture }: Cluster, { stops, first }: Outage): boolean {
  const wasIdle = ({ wasBusy, closed }: Stop) => !wasBusy && closed.some(({ attempts }) => attempts === 0);
  return elapsed(capture.start, first) < HANDOVER_MILLIS && stops.some(wasIdle);
}
