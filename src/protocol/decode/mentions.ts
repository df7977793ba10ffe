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

/** An entity where a message names it. A topic with both name and id is mentioned twice. */
export interface Mention {
  readonly resource: Entity;
  readonly role: Role;
  /** The tape entry of the struct or array that holds the name. */
  readonly struct: number;
}

/** A struct of a message, with what it is about. */
export interface Part {
  /** Null for the request as a whole. */
  readonly resource: Entity | null;
  /** -1 for none. */
  readonly partition: number;
  /** Its tape entry. */
  readonly struct: number;
}

/** An error code, 0 too. */
export interface Result extends Part {
  readonly code: number;
}

export interface Mentions {
  readonly names: Mention[];
  readonly partitions: Part[];
  readonly results: Result[];
}

/** By `FindCoordinatorRequest.CoordinatorType`. */
const KEY_TYPES = ['GROUP', 'TRANSACTIONAL_ID', 'SHARE_PARTITION'];

/** What a message of any API names, as far as it was decoded. */
export function mentionsOf(message: Decoded): Mentions {
  const found: Mentions = { names: [], partitions: [], results: [] };
  const body = bodyEntry(message);
  if (body !== NO_ENTRY) collect(message, body, null, found);
  return found;
}

/** Two passes, since a struct may name its subject after its error code. */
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
    // Not tagged fields: their only error, `topicConfigErrorCode`, is no failure, since the topic was created (KIP-525).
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

/** Null for a response, which doesn't say what its keys are. */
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
