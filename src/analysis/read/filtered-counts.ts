import { commits } from './commits.ts';
import { errors } from './errors.ts';
import { fetchedVolumes } from './fetch.ts';
import type { CountReaders } from './matcher.ts';
import { produces } from './produce.ts';
import { requests } from './requests.ts';

// Under a filter these readers see an exchange twice. Filtered counts share the session, brokers, clients, servers, topics and transactions
// with the model, so what they write there must be idempotent.

export const trafficCountReaders = {
  volumes: [produces, fetchedVolumes],
  offsets: [produces, fetchedVolumes, commits],
} satisfies CountReaders;

export const allCountReaders = { ...trafficCountReaders, requests: [requests, errors] } satisfies CountReaders;
