import { sumOf } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { topicsWrittenBy } from '../../entities/producers.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import { clientSetting } from '../../findings/wording/client-settings.ts';
import { type Timeouts, timeoutsOf } from '../../inference/producers/timeouts.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

export const transactionTimedOut: Rule = {
  code: 'transaction-timed-out',
  docs: {
    title: 'Transaction timed out',
    what:
      'A transaction was open for longer than transaction.timeout.ms, so the coordinator aborted it with all its records. ' +
      "The producer's next request fails with INVALID_TXN_STATE, INVALID_PRODUCER_EPOCH or PRODUCER_FENCED, though no other producer has its id.",
    routineWhen: 'The producer was stopped in the middle of a transaction, and writes the records again when it restarts.',
    action:
      'Check that the application sends the aborted records again. Then commit sooner, or raise transaction.timeout.ms in the producer. ' +
      "A value above the broker's transaction.max.timeout.ms is refused.",
  },
  find: (model) => timeoutsOf(model).map((timeouts) => describe(model, timeouts)),
};

/** The durations in the text are those of one transaction: the first that caused an error, or else the first of all. */
function describe(model: Model, timeouts: Timeouts): Finding {
  const { client, transactions } = timeouts;
  const { producer, request, lastRequest, ended, refusals, timeoutMillis } = transactions.find((each) => each.refusals) ?? transactions[0];
  const writes = transactions.flatMap((each) => [...each.writes.values()].flatMap((same) => same.slice(0, 1)));
  const topics = [...new Set(transactions.flatMap((each) => topicsWrittenBy(model, each)))];
  const records = sumOf(writes, (each) => each.records);
  const count = transactions.length;
  const until = refusals?.firstRequest.sentAt ?? ended;
  const millis = elapsed(request.sentAt, until);
  const pause = elapsed(lastRequest.answeredAt, until);

  const timeout = say.duration(timeoutMillis ?? 0);
  const transaction = message`${count === 1 ? 'the' : 'one'} transaction of ${say.client(client)} (transactional.id ${say.quoted(producer.transactionalId)})`;
  const setting = message`${say.configKey('transaction.timeout.ms')} is ${timeout}`;
  const held = records > 0 ? message`, with ${say.pluralize(records, 'record')} in ${say.topics(topics)}` : '';
  const abort = message`the coordinator aborted ${count === 1 ? 'the transaction' : message`all ${count} transactions`}${held}`;
  // Without an abort marker, a producer outside the capture may have taken over the transactional id first.
  const isAbortSeen = transactions.every((each) => each.hasMarker);
  const error = refusals && message`${say.api(refusals.firstRequest.apiKey)} then failed with ${say.error(refusals.errorCode)}`;
  return {
    title: message`${count === 1 ? 'a transaction' : say.pluralize(count, 'transaction')} of ${say.client(client)} ran past the timeout of ${timeout}`,
    text: [
      message`${transaction} got no commit or abort from the client for ${say.duration(millis)}, and ${setting}`,
      pause > millis / 2 && message`the capture shows nothing added to it in the last ${say.duration(pause)}`,
      isAbortSeen && abort,
      error && message`${isAbortSeen ? 'that is why ' : ''}${error}`,
    ],
    probableCause: !isAbortSeen && abort,
    action: message`make ${say.client(client)} commit sooner, or raise its ${clientSetting(model, [client], 'transaction.timeout.ms')}, at most to the broker's transaction.max.timeout.ms. Check that it sent the aborted records again`,
    about: { clients: [client], topics, errors: refusals ? [refusals.errorCode] : [], configKeys: ['transaction.timeout.ms'] },
    count,
    ...spanOf(
      transactions.map((each) => ({
        first: each.request.sentAt,
        last: each.refusals?.lastRequest.answeredAt ?? each.ended ?? each.lastRequest.answeredAt,
      })),
    ),
    ...(request.client === client && sentBy(request)),
    evidence: { view: 'trace', clients: [client] },
    // Without an error, the producer may just have been stopped.
    harm: refusals && { kind: records > 0 ? 'records-refused' : 'blocked', clients: 1, millis },
    // The client is not a subject: if it is fenced later, that has another cause.
    subjects: [timeouts],
  };
}
