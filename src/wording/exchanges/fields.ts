import { groupByFields } from '../../base/collections.ts';
import { plural } from '../../base/text/quantities.ts';
import { float64At, integerAt, textAt } from '../../protocol/decode/content.ts';
import { type Decoded, ENTRY_WORDS } from '../../protocol/decode/decoded.ts';
import { mentionsOf, type Part } from '../../protocol/decode/mentions.ts';
import { mayBeSecret } from '../../protocol/decode/secrets.ts';
import { auxAt, bodyEntry, childEntries, fieldsNamed, NO_ENTRY, nextAt, nodeAt, roleEntry } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { errorNames, UNSUPPORTED_VERSION } from '../../protocol/schema/error-codes.ts';
import { Kind } from '../../protocol/schema/plan.ts';
import { plainName } from '../resources.ts';
import type { Context, Phrase } from './description.ts';
import { clauses, joined, LISTED, type NameFormatter, partitionsText, shortList } from './words.ts';

// Generic phrases for any message, built from the roles and values of its fields.

const SHOWN_FIELDS = 4;
const UNINFORMATIVE_FIELD =
  /^(throttleTimeMs|timeoutMs|memberId|clusterId|responsePartitionLimit)$|error(Code|Message)$|authorizedOperations$/i;

/** `group billing orders-[0-2]`, `topics a, b, c +4`; empty if the message names no resource. */
export function subjectText({ message, say }: Context): string {
  const { names, partitions } = mentionsOf(message);
  const places = partitions.filter(({ resource }) => resource?.typeName === 'TOPIC');
  const ids = new Set(names.flatMap(({ resource, struct }) => (resource.isId ? struct : [])));
  const others = names.filter(({ resource, struct }) => {
    if (resource.typeName === 'TOPIC' && places.length > 0) return false;
    // A topic may have both a name and an id. The Java client sends an empty name when it asks by id.
    if (resource.isId) return !textAt(message, roleEntry(message, struct, 'topicName'));
    return resource.name !== '' || !ids.has(struct);
  });
  const kinds = groupByFields(others, ({ resource }) => resource.typeName).map(
    (same) => `${plural(same.length, plainName(same[0].resource.typeName))} ${shortList(same, ({ resource }) => say.name(resource))}`,
  );
  return joined(' ', shortList(kinds), partsText(places, say));
}

function partsText(parts: readonly Part[], say: NameFormatter): string {
  return shortList(
    groupByFields(parts, ({ resource }) => resource?.name),
    (same) => {
      const [{ resource, partition }] = same;
      if (resource === null) return '';
      return partition < 0
        ? say.entity(resource)
        : partitionsText(
            say.name(resource),
            same.map((each) => each.partition),
          );
    },
  );
}

/** The fallback for a message without a phrase function: the resources that it names, and its first fields that are set. */
export function fieldsText(context: Context): string {
  const { message, decoded, say } = context;
  const subject = subjectText(context);
  const fields = informativeFields(message, say).join(' ');
  if (message.plan.side === 'request') return clauses(subject, fields);
  const request = decoded.forwarded?.request ?? decoded.request;
  const isEcho = subject !== '' && request !== null && subjectText({ ...context, message: request }).includes(subject);
  return clauses(!isEcho && subject, fields) || (message.error === null ? 'no error' : 'cut');
}

/** The first fields that are set, in wire order. Only the first element of an array of structs is used. `…` marks any omission. */
function informativeFields(message: Decoded, say: NameFormatter): string[] {
  const fields: string[] = [];
  let hasMore = false;
  const visit = (struct: number): void => {
    for (const field of childEntries(message, struct)) {
      const { kind, jsonName, element } = nodeAt(message, field);
      const before = fields.length;
      if (kind === Kind.struct) visit(field);
      else if (element?.kind === Kind.struct) {
        if (field + ENTRY_WORDS < nextAt(message, field)) visit(field + ENTRY_WORDS);
        else if (auxAt(message, field) === 0 && message.plan.side === 'response') fields.push(`${jsonName}=[]`);
        hasMore ||= auxAt(message, field) > 1 && fields.length > before;
      } else if (!UNINFORMATIVE_FIELD.test(jsonName) && !mayBeSecret(message.plan.apiKey, jsonName)) {
        const value = valueText(message, field, say);
        if (value !== '') fields.push(`${jsonName}=${value}`);
      }
    }
  };
  visit(bodyEntry(message));
  return hasMore || fields.length > SHOWN_FIELDS ? [...fields.slice(0, SHOWN_FIELDS), '…'] : fields;
}

/** Empty for names, which the subject already shows, and for values that mean "not set": null, -1, and false in a request. */
function valueText(message: Decoded, field: number, say: NameFormatter): string {
  const { kind, names, holdsNames } = nodeAt(message, field);
  const aux = auxAt(message, field);
  if (holdsNames || aux === -1) return '';
  if (kind === Kind.bool) return aux === 0 && message.plan.side === 'request' ? '' : String(aux !== 0);
  if (kind === Kind.string) return say.value('text', textAt(message, field) ?? '');
  if (kind === Kind.array)
    return shortList(
      [...childEntries(message, field)].map((each) => valueText(message, each, say)).filter(Boolean),
      String,
      ',',
      2 * LISTED,
    );
  if (kind === Kind.float64) return String(float64At(message, field));
  if (kind === Kind.int64) return integerAt(message, field) === -1 ? '' : String(integerAt(message, field));
  return kind < Kind.int64 ? (names?.get(aux) ?? String(aux)) : '';
}

/** `NOT_COORDINATOR`, `orders-1: NOT_LEADER_OR_FOLLOWER`, with the broker's message; null where nothing failed. */
export function errorsPhrase({ decoded, message, say }: Context): Phrase | null {
  if (!message.hasErrorCode) return null;
  const { results } = mentionsOf(message);
  const failures = groupByFields(
    results.filter(({ code }) => code !== 0),
    ({ code }) => code,
  );
  if (failures[0] === undefined) return null;
  if (message.plan.apiKey === DESCRIBE_CONFIGS && results.length > 1) {
    const refused = failures.flat();
    const names = shortList(failures, ([{ code }]) => codeName(errorNames, code));
    return { text: `${refused.length} of ${results.length} refused: ${names}`, detail: partsText(refused, say) };
  }
  const isOfAll = failures.length === 1 && !results.some(({ code, resource }) => code === 0 && resource !== null);
  const text = shortList(failures, (same) => joined(': ', !isOfAll && partsText(same, say), codeName(errorNames, same[0].code)), '; ');
  const [words = NO_ENTRY] = fieldsNamed(message, failures[0][0].struct, ['errorMessage', 'batchIndexErrorMessage']);
  if (failures[0][0].code === UNSUPPORTED_VERSION && words === NO_ENTRY) return { text, detail: `v${decoded.exchange.apiVersion}` };
  return { text, detail: say.value('text', textAt(message, words) ?? '') };
}
