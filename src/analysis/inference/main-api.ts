import { sumOf } from '../../base/collections.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import type { RequestCounts } from '../model/requests/request-counts.ts';

/** An API with fewer requests is ignored, because the client may have sent them all while it started up. */
const MIN_REQUESTS = 20;
const recordApis = apiKeysOf('Produce', 'Fetch', 'ShareFetch');
/** These are ignored. A normal consumer sends them all the time, and its fetches often go to another broker, which may not be captured. */
const memberApis = apiKeysOf(
  ...['Heartbeat', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat', 'StreamsGroupHeartbeat'],
  ...['OffsetCommit', 'ShareAcknowledge'],
);

export interface ApiCounts extends Pick<RequestCounts, 'requests' | 'requestBytes' | 'responseBytes'> {
  readonly apiKey: number;
}

/** The API with which a client caused more requests and more bytes than with all its writing and reading, if there is one. */
export function apiOutweighingRecords(apis: readonly ApiCounts[]): ApiCounts | undefined {
  const bytesOf = ({ requestBytes, responseBytes }: ApiCounts) => requestBytes + responseBytes;
  const recordTraffic = apis.filter(({ apiKey }) => recordApis.has(apiKey));
  const recordRequests = sumOf(recordTraffic, (api) => api.requests);
  const recordBytes = sumOf(recordTraffic, bytesOf);

  return apis
    .filter((api) => !memberApis.has(api.apiKey) && api.requests >= MIN_REQUESTS)
    .filter((api) => api.requests > recordRequests && bytesOf(api) > recordBytes)
    .sort((one, other) => bytesOf(other) - bytesOf(one))[0];
}
