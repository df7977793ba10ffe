import { admin } from './admin.ts';
import { bootstraps, offers } from './bootstraps.ts';
import { commits } from './commits.ts';
import { describedConfigs, writtenConfigs } from './configs.ts';
import { connections } from './connections.ts';
import { lookups } from './dns.ts';
import { errors } from './errors.ts';
import { exclusiveIds } from './exclusive-ids.ts';
import { fetches } from './fetch.ts';
import { groupMembers } from './groups.ts';
import { loginOutcomes } from './logins.ts';
import { partitionStates } from './metadata.ts';
import { metadataLog } from './metadata-log.ts';
import { pathUses } from './network.ts';
import { produces } from './produce.ts';
import { profiles } from './profiles.ts';
import type { Reader } from './reader.ts';
import { replication } from './replication.ts';
import { requests } from './requests.ts';
import { exposedFields, exposedLogins } from './secrets.ts';
import { transactions } from './transactions.ts';

/** All that findings need, with this reader of described configs. */
export const readersWith = (described: Reader): readonly Reader[] => [
  // In the order in which they see an exchange.
  partitionStates,
  replication,
  metadataLog,
  offers,
  bootstraps,
  lookups,
  pathUses,
  requests,
  connections,
  loginOutcomes,
  errors,
  admin,
  exposedLogins,
  exposedFields,
  described,
  writtenConfigs(),
  produces,
  fetches,
  commits,
  groupMembers,
  transactions,
  exclusiveIds,
  profiles,
];

/** A query that needs less takes fewer readers, and fewer APIs are decoded. */
export const allReaders = readersWith(describedConfigs());
