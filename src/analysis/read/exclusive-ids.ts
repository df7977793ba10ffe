import { firstError } from '../../protocol/decode/first-error.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { auxAt, NO_ENTRY } from '../../protocol/decode/walk.ts';
import type { Model } from '../model/model.ts';
import type { Api, ExchangeHook, Handler, ReadExchange } from './handler.ts';

/** INVALID_PRODUCER_EPOCH and PRODUCER_FENCED. */
const fencesProducer = (code: number) => code === 47 || code === 90;
/** FENCED_INSTANCE_ID and UNRELEASED_INSTANCE_ID. */
const fencesMember = (code: number) => code === 82 || code === 111;

const byProducer = (request: { transactionalId?: string | null }) => request.transactionalId;
const byMember = (request: { groupInstanceId?: string | null }) => request.groupInstanceId;
const inGroup = (request: { groupId: string }) => request.groupId;
const inTransaction = uses<'Produce'>(byProducer);
const endsTransaction = uses<'EndTxn'>(byProducer);

/** Who uses which `transactional.id` or `group.instance.id`, and who is fenced. */
export const exclusiveIds: Handler = {
  InitProducerId: uses<'InitProducerId'>(byProducer),
  AddPartitionsToTxn: uses<'AddPartitionsToTxn'>((request) => request.v3AndBelowTransactionalId),
  AddOffsetsToTxn: uses<'AddOffsetsToTxn'>(byProducer),
  TxnOffsetCommit: uses<'TxnOffsetCommit'>(byProducer),
  EndTxn: readEndTxn,
  Produce: (exchange, model) => exchange.requestOutline?.transactionalId && inTransaction(exchange, model),
  JoinGroup: uses<'JoinGroup'>(byMember, inGroup),
  SyncGroup: uses<'SyncGroup'>(byMember, inGroup),
  Heartbeat: uses<'Heartbeat'>(byMember, inGroup),
  OffsetCommit: uses<'OffsetCommit'>(byMember, inGroup),
  ConsumerGroupHeartbeat: uses<'ConsumerGroupHeartbeat'>((request) => request.instanceId, inGroup),
};

/**
 * A job that is restored from a checkpoint commits the transactions of its previous run, with that run's producer id and epoch. If the
 * coordinator refuses that, the two runs are not rivals.
 */
function readEndTxn(exchange: ReadExchange<'EndTxn'>, model: Model): void {
  const { origin, request, response } = exchange;
  const errorCode = response?.errorCode ?? 0;
  const transaction = request && fencesProducer(errorCode) ? model.transactions.namedBy(origin, request) : undefined;
  if (request?.committed && transaction?.outcome === 'committed')
    model.exclusiveIds.repeatedCommits.set(origin, { origin, errorCode, transaction });
  else if (transaction === undefined || transaction.client === origin.client) endsTransaction(exchange, model);
}

function uses<Name extends Api>(
  idOf: (request: Bodies[`${Name}Request`]) => string | null | undefined,
  groupOf?: (request: Bodies[`${Name}Request`]) => string,
): ExchangeHook<Name> {
  return ({ origin, request, response, decoded }, model) => {
    const id = request && idOf(request);
    if (!id || response === null || decoded.response === null) return;
    const used = { id, group: groupOf?.(request) ?? null };
    const error = firstError(decoded.response, groupOf ? fencesMember : fencesProducer);
    if (error !== NO_ENTRY && !groupOf && model.transactions.isRefusedAfterTimeout(origin, id)) return;
    if (error !== NO_ENTRY) model.exclusiveIds.fenced(origin, used, auxAt(decoded.response, error));
    else if ('errorCode' in response && response.errorCode === 0) model.exclusiveIds.held(origin, used);
  };
}
