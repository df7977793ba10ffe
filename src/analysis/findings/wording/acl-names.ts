import { type Message, message, plain } from '../../../contract/message.ts';
import type { MissingAcl } from '../../inference/requests/acl-decisions.ts';
import * as say from '../say.ts';

/** `topic "orders"`, `the cluster` */
export function aclResourceMessage({ typeName, name }: MissingAcl): Message {
  if (typeName === 'CLUSTER') return plain('the cluster');
  return name === null ? plain(`its ${typeName.toLowerCase().replace('_', ' ')}`) : say.resource(typeName, name);
}

/** `WRITE on topic "orders"` */
export function aclMessage(acl: MissingAcl): Message {
  return message`${plain(acl.operation)} on ${aclResourceMessage(acl)}`;
}
