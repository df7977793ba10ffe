/** Whether a batch of a Produce request is in the log: yes, no, or perhaps. */
export type ProduceOutcome = 'accepted' | 'refused' | 'unconfirmed';

/** REQUEST_TIMED_OUT and NOT_ENOUGH_REPLICAS_AFTER_APPEND: the leader has appended the batch, and may yet commit it. */
const appendedErrors: readonly number[] = [7, 20];
/** The broker already has the batch (`Sender.completeBatch`). */
const DUPLICATE_SEQUENCE_NUMBER = 46;

/** `errorCode` is null without a response. */
export function outcomeOf(errorCode: number | null): ProduceOutcome {
  if (errorCode === 0 || errorCode === DUPLICATE_SEQUENCE_NUMBER) return 'accepted';
  return errorCode === null || appendedErrors.includes(errorCode) ? 'unconfirmed' : 'refused';
}
