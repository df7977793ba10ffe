import { firstError } from '../../protocol/decode/first-error.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { auxAt, NO_ENTRY } from '../../protocol/decode/walk.ts';
import type { Model } from '../model/model.ts';
import type { Api, ExchangeHook, Handler, ReadExchange } from './handler.ts';

/** INVALID_PRODUCER_EPOCH and PRODUCER_FENCED. */
const fencesProducer = (code: number) => code === 47 || code === 90;
/** FENCED_INSTANCE_ID and UNRELEASED_INSTANCE_ID. */
const fencesMember = (code: number) => code === 82 || code === 111;

const byProducer = (requestBody: { transactionalId?: string | null }) => requestBody.transactionalId;
const byMember = (requestBody: { groupInstanceId?: string | null }) => requestBody.groupInstanceId;
const inGroup = (requestBody: { groupId: string }) => requestBody.groupId;
const inTransaction = uses<'Produce'>(byProducer);
const endsTransaction = uses<'EndTxn'>(byProducer);

/** Who uses which `transactional.id` or `group.instance.id`, and who is fenced. */
export const exclusiveIds: Handler = {
  InitProducerId: uses<'InitProducerId'>(byProducer),
  AddPartitionsToTxn: uses<'AddPartitionsToTxn'>((requestBody) => requestBody.v3AndBelowTransactionalId),
  AddOffsetsToTxn: uses<'AddOffsetsToTxn'>(byProducer),
  TxnOffsetCommit: uses<'TxnOffsetCommit'>(byProducer),
  EndTxn: readEndTxn,
  Produce: (exchange, model) => exchange.requestOutline?.transactionalId && inTransaction(exchange, model),
  JoinGroup: uses<'JoinGroup'>(byMember, inGroup),
  SyncGroup: uses<'SyncGroup'>(byMember, inGroup),
  Heartbeat: uses<'Heartbeat'>(byMember, inGroup),
  OffsetCommit: uses<'OffsetCommit'>(byMember, inGroup),
  ConsumerGroupHeartbeat: uses<'ConsumerGroupHeartbeat'>((requestBody) => requestBody.instanceId, inGroup),
};

/**
 * A job that is restored from a checkpoint commits the transactions of its previous run, with that run's producer id and epoch. If the
 * coordinator refuses that, the two runs are not rivals.
 */
function readEndTxn(exchange: ReadExchange<'EndTxn'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const errorCode = responseBody?.errorCode ?? 0;
  const transaction = requestBody && fencesProducer(errorCode) ? model.transactions.namedBy(request, requestBody) : undefined;
  if (requestBody?.committed && transaction?.outcome === 'committed')
    model.exclusiveIds.repeatedCommits.set(request, { request, errorCode, transaction });
  else if (transaction === undefined || transaction.client === request.client) endsTransaction(exchange, model);
}

function uses<Name extends Api>(
  idOf: (requestBody: Bodies[`${Name}Request`]) => string | null | undefined,
  groupOf?: (requestBody: Bodies[`${Name}Request`]) => string,
): ExchangeHook<Name> {
  return ({ request, requestBody, responseBody, decoded }, model) => {
    const id = requestBody && idOf(requestBody);
    if (!id || responseBody === null || decoded.response === null) return;
    const used = { id, group: groupOf?.(requestBody) ?? null };
    const error = firstError(decoded.response, groupOf ? fencesMember : fencesProducer);
    if (error !== NO_ENTRY && !groupOf && model.transactions.isRefusedAfterTimeout(request, id)) return;
    if (error !== NO_ENTRY) model.exclusiveIds.fenced(request, used, auxAt(decoded.response, error));
    else if ('errorCode' in responseBody && responseBody.errorCode === 0) model.exclusiveIds.held(request, used);
  };
}
