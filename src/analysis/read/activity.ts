import { nanosBetween } from '../../pipeline/capture/packet.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import { isRoutineError } from '../../protocol/schema/error-table.ts';
import { isAfter } from '../instants.ts';
import type { Activity } from '../model/activity.ts';
import { secondsOf } from '../model/series.ts';
import type { ReadExchange, Reader } from './reader.ts';

/** Brokers hold these on purpose: until records come, or until the other members of the group do. */
const heldApis = apiKeysOf('Fetch', 'ShareFetch', 'JoinGroup', 'SyncGroup');
/** Their schemas name the controller as their only listener. */
const controllerApis = apiKeysOf('Vote', 'BeginQuorumEpoch', 'EndQuorumEpoch', 'BrokerRegistration', 'BrokerHeartbeat');

export function activityReader(activity: Activity): Reader {
  return {
    DescribeConfigs: ({ origin }) => activity.describesByClientId.of(origin.client.id).add(secondsOf(origin.first), 1, 0),
    every(exchange) {
      const { origin, decoded } = exchange;
      if (activity.start === null || isAfter(activity.start, origin.first)) activity.start = origin.first;
      if (activity.end === null || isAfter(origin.last, activity.end)) activity.end = origin.last;
      if (decoded.response === null) return;
      const server = activity.servers.of(origin.server);
      server.isController ||= controllerApis.has(origin.apiKey);
      server.responses.add(secondsOf(origin.last), 1, 0);
      server.latency.add(secondsOf(origin.first), unaskedNanos(exchange));
      const codes: number[] = [];
      firstError(decoded.response, (code) => {
        if (!isRoutineError(origin.apiKey, code) && !codes.includes(code)) codes.push(code);
        return false;
      });
      for (const code of codes) activity.errorsByCode.of(code).add(secondsOf(origin.last), 1, 0);
    },
  };
}

/**
 * The latency without the wait that the request asked for, or the one before it on its connection. Negative or NaN where that wait can't be told
 * from work, as of a Fetch that returned before its `maxWaitMs`.
 */
function unaskedNanos(read: ReadExchange): number {
  const { apiKey, request, response, waited } = read.decoded.exchange;
  if (!request.last || !response?.last) return Number.NaN;
  const queued = waited && heldApis.has(waited.behind) ? waited.nanos : 0;
  const askedMillis = heldApis.has(apiKey) ? ((read as ReadExchange<'Fetch'>).request?.maxWaitMs ?? Number.NaN) : 0;
  return nanosBetween(request.last, response.last) - queued - Math.max(0, askedMillis) * 1e6;
}
