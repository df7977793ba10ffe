import { CONCURRENT_TRANSACTIONS } from '../../../protocol/schema/effective-error.ts';
import { message } from '../../../wording/message.ts';
import { type Failure, mayBeCoordinatorError } from '../../entities/failures.ts';
import type { Hint } from './hints.ts';

const CHECK_COORDINATOR = message`if it goes on, check that all partitions of __transaction_state have leaders, and that the brokers can reach each other`;
const NOT_ABOUT_REPLICAS = message`Despite its name, this error is not about the topic's replicas`;

/** Explains a NOT_ENOUGH_REPLICAS that stands, or may stand, for an error of the transaction coordinator. Null for other errors. */
export function transactionHint(failure: Failure): Hint | null {
  if (mayBeCoordinatorError(failure)) {
    return {
      sentence: message`either the ISR was too small, or the transaction coordinator was unavailable. This version of Produce has no error message that says which`,
      isBackground: true,
    };
  }
  if (failure.effectiveCode === failure.code) return null;

  const reason =
    failure.effectiveCode === CONCURRENT_TRANSACTIONS
      ? message`the transaction coordinator was still completing the producer's previous transaction`
      : message`the transaction coordinator was moving to another broker, or the leader could not reach it`;
  return { sentence: message`${reason}. ${NOT_ABOUT_REPLICAS}`, action: CHECK_COORDINATOR };
}
