import { commits } from './consumers/commits.ts';
import { fetchedVolumes } from './consumers/fetch.ts';
import { shareDeliveries } from './consumers/share-groups/shares.ts';
import type { CountHandlers } from './filter-counter.ts';
import { produces } from './producers/produce.ts';
import { errors } from './requests/errors.ts';
import { requests } from './requests/requests.ts';

// With a filter, these handlers see a matching exchange twice: first for the model, and then for a filter's `CountingStores`
// (model/counts.ts).

export const trafficCountHandlers = {
  volumes: [produces, fetchedVolumes, shareDeliveries],
  offsets: [produces, fetchedVolumes, commits, shareDeliveries],
} satisfies CountHandlers;

export const allCountHandlers = { ...trafficCountHandlers, requests: [requests, errors] } satisfies CountHandlers;
