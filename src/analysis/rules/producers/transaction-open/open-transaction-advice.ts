import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import { fillPlaceholders } from '../../../../wording/filled-commands.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { type BlockedConsumer, certainOwnerOf } from '../../../inference/consumers/transactions/blocked-consumers.ts';
import { isHarmfulWait } from '../../../inference/consumers/transactions/transaction-waits.ts';
import * as say from '../../../names/say.ts';
import { joinSentences } from '../../../wording/sentences.ts';

const { abortTransaction, findHangingTransactions } = KAFKA_COMMANDS;

/**
 * A job with two-phase commit ends a transaction only after its checkpoint is complete, and does so again when it is restored. So a restart
 * need not abort the transaction, and a lower timeout can abort records that the job will never write again.
 */
export const RESTART_PRODUCER = joinSentences(
  message`if it hangs or has crashed, restart it with the same transactional.id; restore a job with checkpoints from its latest one, before the transaction times out`,
  message`resend records only if they were aborted and the application does not write them again`,
);

export function adviceFor(consumer: BlockedConsumer): Message {
  const { wait, atCoordinator, ownerActivity } = consumer;
  if (wait.isOver) return commitAdvice(consumer);
  if (atCoordinator.verdict !== 'open') return abortAdvice(consumer);

  const isOwnerStillWriting = certainOwnerOf(consumer) !== null && ownerActivity === 'writing';
  return isOwnerStillWriting ? commitAdvice(consumer) : restartAdvice(consumer);
}

export function describeProducers({ index }: Partition): Message {
  return fillPlaceholders([KAFKA_COMMANDS.describeProducers], { partition: index });
}

/** Null if nothing identifies the producer. */
function producerOf(consumer: BlockedConsumer): Message | null {
  const owner = certainOwnerOf(consumer);
  if (owner !== null) return say.client(owner.request.client);

  const { transactionalId } = consumer.atCoordinator;
  return transactionalId === null ? null : message`the producer with transactional.id ${say.quoted(transactionalId)}`;
}

function commitAdvice(consumer: BlockedConsumer): Message {
  const producer = producerOf(consumer) ?? message`the producer`;
  const atCheckpoints = message`A job with checkpoints commits only when one of them completes`;
  if (isHarmfulWait(consumer)) return message`check why ${producer} ${consumer.wait.isOver ? 'did' : 'does'} not commit. ${atCheckpoints}`;
  return message`if that wait is too long, make ${producer} end its transactions sooner. ${atCheckpoints}`;
}

function restartAdvice(consumer: BlockedConsumer): Message {
  const mayHaveOutlastedTimeout = consumer.atCoordinator.timeoutMillis === null;
  return joinSentences(
    firstCheckOf(consumer),
    RESTART_PRODUCER,
    mayHaveOutlastedTimeout && message`if the transaction outlasts the restart or its timeout, run ${findHangingTransactions}`,
  );
}

function firstCheckOf(consumer: BlockedConsumer): Message {
  const producer = producerOf(consumer);
  if (producer !== null) return message`check why ${producer} does not commit`;

  const isProducerIdKnown = consumer.atCoordinator.producerId !== null;
  return message`run ${isProducerIdKnown ? [KAFKA_COMMANDS.listTransactions] : describeProducers(consumer.position.partition)} to find the producer`;
}

/** A restart of the producer ends only the transactions that the coordinator knows. */
function abortAdvice({ position, wait, atCoordinator }: BlockedConsumer): Message {
  const { verdict, hangShownBy } = atCoordinator;
  const abort = fillPlaceholders([abortTransaction], { partition: position.partition.index, offset: wait.offset });
  const warning = message`That discards its records in that partition, so check whether they must be written again`;

  if (hangShownBy !== null && verdict === 'unlisted')
    return message`with ACLs, first check that ${say.client(hangShownBy.client)} may describe all transactional ids, or list them again as a user who may. If the id is still missing, run ${abort} to abort the transaction. ${warning}`;
  if (hangShownBy !== null) return message`its timeout will not end it, so run ${abort} to abort it. ${warning}`;

  return joinSentences(
    message`run ${findHangingTransactions} to check whether it is hanging`,
    message`if it is listed, run ${abort} to abort it. ${warning}`,
    message`if it is not listed, read the log of its coordinator, which has failed to end it`,
  );
}
