import { codeName, resourceTypes } from '../schema/enums.ts';
import { errorNames } from '../schema/error-codes.ts';
import { Kind } from '../schema/plan.ts';
import { textAt, uuidAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { auxAt, bodyEntry, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

/** An error code in a response, 0 too, with what it is about. */
export interface Result {
  readonly code: number;
  /** A topic may be named by its id. Null for the request as a whole. */
  readonly resource: { readonly typeName: string; readonly name: string; readonly isId?: boolean } | null;
  /** -1 for none. */
  readonly partition: number;
  /** The tape entry of the struct that holds the code. */
  readonly struct: number;
}

/** The results in a response of any API, as far as it was decoded. Kafka's definitions name these fields alike in all of them. */
export function resultsOf(response: Decoded): Result[] {
  const results: Result[] = [];
  const body = bodyEntry(response);
  if (body !== NO_ENTRY) collect(response, body, null, results);
  return results;
}

function collect(response: Decoded, struct: number, outer: Result['resource'], results: Result[]): void {
  const end = nextAt(response, struct);
  let [resource, partition, typeName] = [outer, -1, ''];
  for (let field = struct + ENTRY_WORDS; field < end; field = nextAt(response, field)) {
    const { jsonName, kind, names } = nodeAt(response, field);
    const name = kind === Kind.string ? textAt(response, field) : null;
    if (jsonName === 'partitionIndex' || jsonName === 'index' || jsonName === 'partition') partition = auxAt(response, field);
    else if (jsonName === 'resourceType') typeName = codeName(names ?? resourceTypes, auxAt(response, field));
    else if (jsonName === 'topicId' && resource === outer) resource = { typeName: 'TOPIC', name: uuidAt(response, field), isId: true };
    else if (name === null) continue;
    else if (jsonName === 'name' || jsonName === 'topic' || jsonName === 'topicName') resource = { typeName: 'TOPIC', name };
    else if (jsonName === 'groupId') resource = { typeName: 'GROUP', name };
    else if (jsonName === 'resourceName') resource = { typeName, name };
  }
  for (let field = struct + ENTRY_WORDS; field < end; field = nextAt(response, field)) {
    const { kind, names, holdsErrors } = nodeAt(response, field);
    // The only tagged error, `topicConfigErrorCode`, is no failure: the topic was created (KIP-525).
    if (!holdsErrors || kind === Kind.tags) continue;
    if (names === errorNames) results.push({ code: auxAt(response, field), resource, partition, struct });
    else collect(response, field, resource, results);
  }
}

/** The tape entries of the fields with one of these names, at any depth below an entry. */
export function* fieldsNamed(message: Decoded, entry: number, names: readonly string[]): Generator<number> {
  if (entry === NO_ENTRY || names.length === 0) return;
  for (let field = entry + ENTRY_WORDS; field < nextAt(message, entry); field += ENTRY_WORDS)
    if (names.includes(nodeAt(message, field).jsonName)) yield field;
}
