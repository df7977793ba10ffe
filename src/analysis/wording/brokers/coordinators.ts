import { type Message, message } from '../../../wording/message.ts';
import { type MissingCoordinator, transactionalIdOf } from '../../inference/brokers/coordinators.ts';
import * as say from '../../names/say.ts';

/** `group "a"`, `transactional id "b"` */
export function coordinatedName({ failure }: MissingCoordinator): Message {
  return failure.group ? say.group(failure.group) : message`transactional id ${say.quoted(transactionalIdOf(failure) ?? '')}`;
}

/** Leads from a group to its partition, and from there to the brokers that could coordinate it. */
export function missingCoordinatorSentence(missing: MissingCoordinator): Message {
  const { partition, replicas } = missing;
  const role = message`${coordinatedName(missing)} needs the leader of ${say.partitions([partition])} as its coordinator`;
  const problem = message`${role}, but that partition was offline`;
  if (replicas.length === 0) return problem;
  return message`${problem} and has ${replicas.length === 1 ? 'its only replica' : 'its replicas'} on ${say.brokers(replicas)}`;
}
