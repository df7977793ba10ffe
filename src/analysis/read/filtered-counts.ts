import { commits } from './commits.ts';
import { errors } from './errors.ts';
import { fetchedVolumes } from './fetch.ts';
import { produces } from './produce.ts';
import { requests } from './requests.ts';
import type { CountHandlers } from './second-pass.ts';
import { shareDeliveries } from './shares.ts';

// With a filter, these handlers see a matching exchange twice: first for the model, and then for a filter's `CountingStores`
// (model/counts.ts).

export const trafficCountHandlers = {
  volumes: [produces, fetchedVolumes, shareDeliveries],
  offsets: [produces, fetchedVolumes, commits, shareDeliveries],
} satisfies CountHandlers;

export const allCountHandlers = { ...trafficCountHandlers, requests: [requests, errors] } satisfies CountHandlers;
