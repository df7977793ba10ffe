import { commits } from './commits.ts';
import { errors } from './errors.ts';
import { fetchedVolumes } from './fetch.ts';
import type { CountReaders } from './matcher.ts';
import { produces } from './produce.ts';
import { requests } from './requests.ts';

// With a filter, these readers see a matching exchange twice: once for the full model, and once for a filtered count. Filtered counts share
// the session, brokers, clients, servers, topics and transactions with the full model, so writes to those must be idempotent.

export const trafficCountReaders = {
  volumes: [produces, fetchedVolumes],
  offsets: [produces, fetchedVolumes, commits],
} satisfies CountReaders;

export const allCountReaders = { ...trafficCountReaders, requests: [requests, errors] } satisfies CountReaders;
