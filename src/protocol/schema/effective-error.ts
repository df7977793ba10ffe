// Before a leader appends a transactional batch, it asks the transaction coordinator whether the partition is part of the transaction
// (KIP-890). If that fails with a retriable error, it returns NOT_ENOUGH_REPLICAS, which all producers retry. Only the error message tells
// this from a short ISR (`ReplicaManager.handleProduceAppend`).

const NOT_COORDINATOR = 16;
export const NOT_ENOUGH_REPLICAS = 19;
export const TOPIC_ALREADY_EXISTS = 36;
export const CONCURRENT_TRANSACTIONS = 51;

const UNVERIFIED = 'Unable to verify the partition has been added to the transaction';

/** The error that a code with this message stands for. We use NOT_COORDINATOR also if the coordinator is loading or unreachable. */
export function effectiveErrorCode(code: number, message: string | null): number {
  if (code !== NOT_ENOUGH_REPLICAS || !message?.startsWith(UNVERIFIED)) return code;
  return message.endsWith('CONCURRENT_TRANSACTIONS') ? CONCURRENT_TRANSACTIONS : NOT_COORDINATOR;
}

/**
 * Whether a topic was not created because its deletion is still going on. A cluster with ZooKeeper then sends TOPIC_ALREADY_EXISTS,
 * although the topic will not exist (`AdminZkClient.validateTopicCreate`).
 */
export function isRefusedDuringDeletion(code: number | null, message: string | null): boolean {
  return code === TOPIC_ALREADY_EXISTS && message !== null && message.includes('marked for deletion');
}
