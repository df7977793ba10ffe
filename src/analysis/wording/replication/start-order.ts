import { START_LAST_LEADER_FIRST } from '../../../protocol/schema/error-table.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { isAnotherBrokerDown, replicasOfOfflinePartitions } from '../../inference/replication/down-replicas.ts';
import type { Model } from '../../model/model.ts';
import { joinSentences } from '../sentences.ts';

/** Puts the safe order before the advice to start `brokers`, if another broker may have records that they lack and is down too. */
export function withStartOrder(model: Model, brokers: readonly Broker[], advice: Message): Message {
  if (brokers.some((broker) => replicasOfOfflinePartitions(model).has(broker)))
    return joinSentences(START_LAST_LEADER_FIRST, message`with that precaution, ${advice}`);
  if (!brokers.some((broker) => isAnotherBrokerDown(model, broker))) return advice;

  return joinSentences(
    message`another broker may be down too`,
    START_LAST_LEADER_FIRST,
    message`if no broker is up, begin with the one that stopped last`,
    message`with that precaution, ${advice}`,
  );
}
