import { codeName, resourceTypes } from '../schema/enums.ts';
import { errorNames } from '../schema/error-codes.ts';
import { Kind } from '../schema/plan.ts';
import type { Role } from '../schema/roles.ts';
import { textAt, uuidAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { NO_TOPIC_ID } from './topic-names.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

/** A topic, a group, a transactional id, or the resource of a config or ACL. */
export interface Entity {
  /** `TOPIC`, `GROUP`, `TRANSACTIONAL_ID`, `BROKER`, … */
  readonly typeName: string;
  readonly name: string;
  /** The name is a topic id. */
  readonly isId?: boolean;
}

/** One occurrence of an entity in a message. A topic that has both a name and an id is mentioned twice. */
export interface Mention {
  readonly resource: Entity;
  readonly role: Role;
  /** The tape entry of the struct or array that holds the name. */
  readonly struct: number;
}

/** A struct of a message, with the resource and partition that it refers to. */
export interface Part {
  /** Null if the struct refers to the request as a whole. */
  readonly resource: Entity | null;
  /** -1 if the struct refers to no partition. */
  readonly partition: number;
  /** Its tape entry. */
  readonly struct: number;
}

/** A struct with an error code, which may be 0. */
export interface Result extends Part {
  readonly code: number;
}

export interface Mentions {
  readonly names: Mention[];
  readonly partitions: Part[];
  readonly results: Result[];
}

/** Indexed by the codes of `FindCoordinatorRequest.CoordinatorType`. */
const KEY_TYPES = ['GROUP', 'TRANSACTIONAL_ID', 'SHARE_PARTITION'];

/** The entities, partitions and error codes in a message of any API, as far as it was decoded. */
export function mentionsOf(message: Decoded): Mentions {
  const found: Mentions = { names: [], partitions: [], results: [] };
  const body = bodyEntry(message);
  if (body !== NO_ENTRY) collect(message, body, null, found);
  return found;
}

/** Makes two passes over the struct, since its resource name may come after its error code. */
function collect(message: Decoded, struct: number, outer: Entity | null, found: Mentions): void {
  const end = nextAt(message, struct);
  let resource = outer;
  let partition = -1;
  for (let field = struct + ENTRY_WORDS; field < end; field = nextAt(message, field)) {
    const { role } = nodeAt(message, field);
    if (role === null) continue;
    if (role === 'partition') {
      partition = auxAt(message, field);
      found.partitions.push({ resource, partition, struct });
      continue;
    }
    const entity = entityAt(message, struct, field);
    if (entity === null) continue;
    found.names.push({ resource: entity, role, struct });
    if (role !== 'transactionalId' && !(entity.isId && resource !== outer)) resource = entity;
  }
  for (let field = struct + ENTRY_WORDS; field < end; field = nextAt(message, field)) {
    const { kind, names, holdsErrors, holdsNames } = nodeAt(message, field);
    if (names === errorNames) found.results.push({ code: auxAt(message, field), resource, partition, struct });
    // Tagged fields are skipped. Their only error code, `topicConfigErrorCode`, is not a failure: the topic was created (KIP-525).
    else if ((kind === Kind.array || kind === Kind.struct) && (holdsErrors || holdsNames)) collect(message, field, resource, found);
  }
}

function entityAt(message: Decoded, struct: number, field: number): Entity | null {
  const { role, kind } = nodeAt(message, field);
  if (role === 'topicId') {
    const id = uuidAt(message, field);
    return id === NO_TOPIC_ID ? null : { typeName: 'TOPIC', name: id, isId: true };
  }
  const name = kind === Kind.string ? textAt(message, field) : null;
  if (name === null) return null;
  if (role === 'topicName') return { typeName: 'TOPIC', name };
  if (role === 'groupId') return { typeName: 'GROUP', name };
  if (role === 'transactionalId') return { typeName: 'TRANSACTIONAL_ID', name };
  const typeName = role === 'coordinatorKey' ? keyTypeOf(message) : resourceTypeIn(message, struct);
  return typeName === null ? null : { typeName, name };
}

/** The key type of a FindCoordinator request. Null for a response, which has no such field. */
function keyTypeOf(request: Decoded): string | null {
  if (request.plan.side !== 'request') return null;
  if (request.plan.version === 0) return 'GROUP';
  const type = memberEntry(request, bodyEntry(request), 'keyType');
  return type === NO_ENTRY ? null : (KEY_TYPES[auxAt(request, type)] ?? null);
}

function resourceTypeIn(message: Decoded, struct: number): string | null {
  const type = memberEntry(message, struct, 'resourceType');
  return type === NO_ENTRY ? null : codeName(nodeAt(message, type).names ?? resourceTypes, auxAt(message, type));
}
