// read/ turns decoded exchanges into events of the model (model/model.ts), with one handler for each family of APIs. An event is a method
// call on a part of the model, and is the same for all API versions.
//
// - Only handlers know the fields of messages. They read them through typed views of the decoded message (protocol/decode/views.ts), whose
//   types `npm run messages` generates.
// - Produce and Fetch, which make up nearly all messages, are read in one pass instead (protocol/decode/outline.ts).
// - A command uses only the handlers that it needs.
// - hooks.ts calls the handlers, and withholds from them the messages that don't match their schema.

import { loginOutcomes } from './access/logins.ts';
import { exposedFields, exposedLogins } from './access/secrets.ts';
import { admin } from './admin/admin.ts';
import { profiles } from './clients/profiles.ts';
import { describedConfigs } from './configs/configs.ts';
import { writtenConfigs } from './configs/written-configs.ts';
import { bootstraps, offers } from './connections/bootstraps.ts';
import { connections } from './connections/connections.ts';
import { lookups } from './connections/dns.ts';
import { commits } from './consumers/commits.ts';
import { fetches } from './consumers/fetch.ts';
import { sharePartitions } from './consumers/share-groups/share-partitions.ts';
import { shareDeliveries } from './consumers/share-groups/shares.ts';
import { exclusiveIds } from './groups/exclusive-ids.ts';
import { groupDescriptions } from './groups/group-descriptions.ts';
import { groupMembers } from './groups/groups.ts';
import type { Handler } from './handler.ts';
import { pathUses } from './network.ts';
import { abortRuns } from './producers/abort-runs.ts';
import { keySampler } from './producers/key-samples.ts';
import { pendingOffsets } from './producers/pending-offsets.ts';
import { producerBatches, produces } from './producers/produce.ts';
import { transactionDescriptions } from './producers/transaction-descriptions.ts';
import { transactions } from './producers/transactions.ts';
import { confirmations } from './replication/confirmations.ts';
import { partitionStates } from './replication/metadata.ts';
import { metadataLog } from './replication/metadata-log.ts';
import { brokerClients, followerFetches, replication } from './replication/replication.ts';
import { errors } from './requests/errors.ts';
import { malformedMessages } from './requests/malformed-messages.ts';
import { requests } from './requests/requests.ts';

const keySamples = keySampler((model) => model.keySamples);

/** All the handlers that findings need, with the caller's choice of a handler for DescribeConfigs responses. */
export const handlersWith = (describeConfigsHandler: Handler): readonly Handler[] => [
  // In the order in which they see an exchange.
  partitionStates,
  brokerClients,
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
  malformedMessages,
  loginOutcomes,
  errors,
  admin,
  exposedLogins,
  exposedFields,
  describeConfigsHandler,
  writtenConfigs(),
  produces,
  producerBatches,
  keySamples,
  fetches,
  commits,
  shareDeliveries,
  sharePartitions,
  groupMembers,
  groupDescriptions,
  transactions,
  pendingOffsets,
  transactionDescriptions,
  abortRuns,
  exclusiveIds,
  profiles,
];

/** A query that needs less of the model uses fewer handlers, so that fewer APIs are decoded. */
export const allHandlers = handlersWith(describedConfigs());

/** For the states of groups without findings. The samples of keys cost time and memory, and don't affect those. */
export const groupStateHandlers = allHandlers.filter((handler) => handler !== keySamples);
