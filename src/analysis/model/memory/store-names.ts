/** The keys of `Limits.dropped` that the analysis looks up, to learn whether a store is complete. The user sees them in a report of a limit. */
export const STORE_NAMES = {
  topics: 'topics',
  partitionStates: 'states of partitions',
  clientTraffic: 'Produce and Fetch results of further flows',
  partitionTraffic: 'Produce and Fetch results of further partitions',
  fetchers: 'fetching connections',
  fetchOffsets: 'fetch offsets of further partitions',
  committedOffsets: 'committed offsets',
  transactionOffsets: 'offsets in open transactions',
  members: 'group members',
  groupClients: 'clients of groups',
  subscriptions: 'subscriptions',
} as const;
