// read/ turns decoded exchanges into events of the model (model/model.ts), with one handler for each family of APIs. An event is a method
// call on a part of the model, and is the same for all API versions.
//
// - Only handlers know the fields of messages. They read them through typed views of the decoded message (protocol/decode/views.ts), whose
//   types `npm run messages` generates.
// - Produce and Fetch, which make up nearly all messages, are read in one pass instead (protocol/decode/outline.ts).
// - A command uses only the handlers that it needs.
// - hooks.ts calls the handlers, and withholds from them the messages that don't match their schema.

import { admin } from './admin.ts';
import { bootstraps, offers } from './bootstraps.ts';
import { commits } from './commits.ts';
import { describedConfigs } from './configs.ts';
import { confirmations } from './confirmations.ts';
import { connections } from './connections.ts';
import { lookups } from './dns.ts';
import { errors } from './errors.ts';
import { exclusiveIds } from './exclusive-ids.ts';
import { fetches } from './fetch.ts';
import { groupDescriptions } from './group-descriptions.ts';
import { groupMembers } from './groups.ts';
import type { Handler } from './handler.ts';
import { loginOutcomes } from './logins.ts';
import { partitionStates } from './metadata.ts';
import { metadataLog } from './metadata-log.ts';
import { pathUses } from './network.ts';
import { producerBatches, produces } from './produce.ts';
import { profiles } from './profiles.ts';
import { followerFetches, replication } from './replication.ts';
import { requests } from './requests.ts';
import { exposedFields, exposedLogins } from './secrets.ts';
import { sharePartitions } from './share-partitions.ts';
import { shareDeliveries } from './shares.ts';
import { transactions } from './transactions.ts';
import { writtenConfigs } from './written-configs.ts';

/** All the handlers that findings need, with the caller's choice of a handler for DescribeConfigs responses. */
export const handlersWith = (describeConfigsHandler: Handler): readonly Handler[] => [
  // In the order in which they see an exchange.
  partitionStates,
  replication,
  followerFetches,
  confirmations,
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
  describeConfigsHandler,
  writtenConfigs(),
  produces,
  producerBatches,
  fetches,
  commits,
  shareDeliveries,
  sharePartitions,
  groupMembers,
  groupDescriptions,
  transactions,
  exclusiveIds,
  profiles,
];

/** A query that needs less of the model uses fewer handlers, so that fewer APIs are decoded. */
export const allHandlers = handlersWith(describedConfigs());
