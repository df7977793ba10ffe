import { type Message, message } from '../../../wording/message.ts';
import { membersWithSharedId } from '../../inference/consumers/consumers.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** `client "worker-1"`; with its connection where other members have the same client id: `client "rdkafka" (10.0.0.9:40000)`. */
export function memberName(model: Model, member: Member): Message {
  const { client, endpoint } = member.lastRequest;
  return membersWithSharedId(model).has(member)
    ? message`${client.id === null ? '' : 'client '}${say.clientId(client.id)} (${say.endpoint(endpoint)})`
    : say.client(client);
}
