import { grouped, indexed, maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { PRODUCE } from '../../../schema/api-keys.ts';
import { errorFacts } from '../../../schema/error-table.ts';
import { flowsOf } from '../../entities/traffic.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { countClients } from '../../findings/harm.ts';
import { aboutResource, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, isAfter } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Flow } from '../../model/traffic.ts';
import { REQUEST_TIMEOUT_MILLIS } from '../../timings.ts';
import { reportableErrors } from '../requests/shared/triage.ts';

/** A producer that wrote for less has no rhythm: it may be a job that is done. */
const MIN_STEADY_MILLIS = 10_000;
/** Its silence is so many times its longest pause. */
const FACTOR = 5;

export const producerStopped: Rule = {
  code: 'producer-stopped',
  docs: {
    title: 'Producer stopped after an error',
    what: 'A producer that had been writing steadily got an error that is not retriable. After that it sent nothing more to the topic.',
    routineWhen: 'The producer was shut down, or another instance took over.',
    action: "Read the application's log. After one fatal error, some clients fail every send until they are restarted.",
  },
  causedBy: ['clients-fenced', 'change-broke-requests', 'records-refused', 'right-missing'],
  *find(cluster) {
    for (const group of grouped([...silencesAfterErrors(cluster)], ({ failure }) => [failure.origin.client.id, failure.code])) {
      const [{ failure, flow, millis, pause }] = group;
      const origins = group.map((each) => each.failure.latest);
      const names = say.listed(group.map((each) => say.resource('TOPIC', each.flow.topic)));
      const effect = message`${say.listed(origins.map(say.sender))} did not resume writing to ${names}`;
      const silence = message`no Produce in the last ${say.duration(millis)}, where it had paused for about ${say.duration(pause)} at most`;
      yield {
        message: message`${effect} after ${say.error(failure.code)}: ${silence}`,
        count: group.length,
        first: failure.last,
        last: cluster.capture.end,
        ...sentBy(failure.latest),
        ...aboutResource({ typeName: 'TOPIC', name: flow.topic }),
        see: see.request(failure.latest),
        harm: { kind: 'blocked', clients: countClients(origins), millis, effect },
        subjects: origins.map(({ client }) => client),
      };
    }
  },
};

function* silencesAfterErrors(cluster: Cluster) {
  // After a retriable error the producer may go on at a broker that isn't captured.
  const failures = reportableErrors(cluster)
    .map(({ failure }) => failure)
    .filter(({ origin, code, recovered }) => origin.apiKey === PRODUCE && !recovered && errorFacts(PRODUCE, code).kind === 'failure');
  if (failures.length === 0) return;
  const hosts = new Set(failures.map(({ origin }) => origin.client.host));
  const flows = flowsOf(cluster).filter(({ role, origin }) => role === 'producer' && hosts.has(origin.client.host));
  const byRequest = indexed(flows, ({ origin }) => origin);
  // A restarted producer may have another client id.
  const newest = new Map<string, Flow>();
  for (const flow of flows) newest.set(`${flow.origin.client.host} ${flow.topic}`, flow);
  for (const failure of failures) {
    const { latest, last, resource } = failure;
    const topic = cluster.topics.name(resource?.name ?? '');
    const flow = byRequest.get(latest)?.find((each) => each.topic === topic);
    if (flow === undefined || isAfter((newest.get(`${latest.client.host} ${topic}`) ?? flow).first, last)) continue;
    const [millis, pause] = [elapsed(last, cluster.capture.end), longestPause(flow)];
    const isSilent = pause !== null && millis >= Math.max(REQUEST_TIMEOUT_MILLIS, FACTOR * pause);
    if (isSilent && wouldShow(cluster, { server: latest.server }, last, null)) yield { failure, flow, millis, pause };
  }
}

/** In milliseconds; null for a producer without a rhythm. */
function longestPause({ volume }: Flow): number | null {
  const times = volume.buckets().map(({ time }) => time * 1000);
  const pauses = times.slice(1).map((time, index) => time - (times[index] as number));
  return (times.at(-1) ?? 0) - (times[0] ?? 0) >= MIN_STEADY_MILLIS ? maxOf(pauses, (pause) => pause) : null;
}
