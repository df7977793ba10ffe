// The admin operations on a page of `describe`. The subjects of a page are the clients, brokers, topics or groups that it is about.

import { groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import type { AdminOperation } from '../../../entities/operations.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { adminOperations } from '../../../inference/admin/operations.ts';
import { operationMessage } from '../../../wording/admin/operation-phrases.ts';
import { ANY_SUBJECT, failuresOfClients, indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { concerning, lookupKeysOf, type Mentioned, type Subjects } from '../../shared/subjects.ts';
import { AccessConcerns } from '../access/access-concerns.ts';
import { type Actor, CHANGE_WEIGHTS, repeatsText } from '../configs/config-events.ts';
import type { PageEvent } from '../events.ts';
import { movedKeySentences } from '../topics/key-section.ts';

/** Finds the operations that may concern a page, given the lookup keys of its subjects. */
const candidateOperations = indexedLookup(operationsInWindow, lookupKeysOfOperation);

/** Topic creations are left out, because they are listed as config writes. */
function operationsInWindow({ model, scope }: ScopeFacts): AdminOperation[] {
  return adminOperations(model).filter(({ kind, request }) => kind !== 'topic-created' && scope.isInWindow(request.sentAt));
}

function lookupKeysOfOperation(operation: AdminOperation): readonly unknown[] {
  const targets = targetsOf(operation);
  if (targets === null) return [ANY_SUBJECT];
  return lookupKeysOf({ ...targets, clients: [operation.request.client] });
}

/** What an operation on a topic or a group is about; null for one on ACLs, quotas or users. */
function targetsOf(operation: AdminOperation): Mentioned | null {
  if ('topic' in operation) return { topics: [operation.topic] };
  if ('group' in operation) return { groups: [operation.group], topics: 'topics' in operation ? operation.topics : [] };
  return null;
}

export function operationsAbout(facts: ScopeFacts, subjects: Subjects): AdminOperation[] {
  const isConcerned = concerning(subjects);
  const access = new AccessConcerns(facts, subjects);
  const refusedUsers = new Set(failuresOfClients(facts, subjects.clients).map(({ details }) => details.login?.user));

  return candidateOperations(facts, lookupKeysOf(subjects)).filter((operation) => {
    // The lookup has already matched these to the subjects.
    if ('topic' in operation || 'group' in operation) return true;

    const isSentBySubject = isConcerned({ clients: [operation.request.client] });
    if (isSentBySubject) return true;
    if ('acl' in operation) return access.includesAcl(operation.acl);
    if ('user' in operation) return refusedUsers.has(operation.user);
    const mayQuotaApply = access.requestUnderQuota(operation) !== undefined;
    return mayQuotaApply;
  });
}

/** One event for each operation, however often its client repeated it. */
export function operationEvents(facts: ScopeFacts, operations: readonly AdminOperation[], actor: Actor): PageEvent[] {
  // Each repeat has its own `request`, and the `target` of an ACL follows from the ACL.
  const ignoredFields = { request: null, target: null };
  const identityOf = (operation: AdminOperation) => [operation.request.client.serial, { ...operation, ...ignoredFields }];
  return groupByFields(operations, identityOf).map((repeats) => ({
    ...spanOf(repeats.map(({ request }) => request.sentAt)),
    weight: CHANGE_WEIGHTS.major,
    text: () => operationSentences(facts, repeats, actor),
  }));
}

function operationSentences(facts: ScopeFacts, repeats: NonEmpty<AdminOperation>, actor: Actor): Sentences {
  const [operation] = repeats;
  const targetCount = 1;
  const action = message`${actor(operation.request)} ${operationMessage(operation)}${repeatsText(repeats.length, targetCount)}`;
  if (operation.kind !== 'partitions-added') return [action];
  return [action, ...movedKeySentences(facts, operation.topic, operation.request.sentAt)];
}
