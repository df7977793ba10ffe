import { sumOf } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { RequestCounts } from '../../model/requests.ts';

/** Fewer requests may be those with which a client starts. */
const MIN_REQUESTS = 20;
const recordApis = apiKeysOf('Produce', 'Fetch', 'ShareFetch');
/** A consumer sends these all the time, often to a broker other than those it fetches from. */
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
