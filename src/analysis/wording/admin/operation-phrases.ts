import type { NonEmpty } from '../../../base/collections.ts';
import { aclMembers, grantMessage, patternMessage, quotaEntityMessage, quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { AnyResource } from '../../entities/resources.ts';
import * as say from '../../names/say.ts';
import { describeResources } from '../resources.ts';

/** What happened, without who did it: `topic "orders" was deleted`. If the operations are of several kinds, it describes the first kind. */
export function operationTitle(operations: NonEmpty<AdminOperation>): Message {
  return phrasesOf(operations.filter(({ kind }) => kind === operations[0].kind) as NonEmpty<AdminOperation>).title;
}

/** The predicate of a sentence about an operation: `deleted topic "orders"`. */
export function operationMessage(operation: AdminOperation): Message {
  return phrasesOf([operation]).predicate;
}

/** The phrases for operations of one kind. `predicate` requires that they differ only in their topics or groups. */
export function phrasesOf(operations: NonEmpty<AdminOperation>): { readonly title: Message; readonly predicate: Message } {
  const [operation] = operations;
  // `brief` is for titles (`topic "a" and 2 other topics`), and `listed` for sentences (`topics "a", "b" and "c"`).
  const { brief, listed, count } = describeResources(operations.map(resourceOfOperation));
  const phrases = (title: Message, predicate: Message) => ({ title, predicate });

  switch (operation.kind) {
    case 'topic-created':
    case 'topic-deleted':
    case 'group-deleted': {
      const verb = operation.kind === 'topic-created' ? 'created' : 'deleted';
      return phrases(message`${brief} ${count === 1 ? 'was' : 'were'} ${verb}`, message`${verb} ${listed}`);
    }
    case 'records-deleted':
      return phrases(message`records of ${brief} were deleted`, message`deleted records of ${listed}`);
    case 'unclean-election':
      return phrases(message`an unclean leader election was forced for ${brief}`, message`forced an unclean leader election for ${listed}`);
    case 'preferred-election':
      return phrases(message`the preferred leaders of ${brief} were elected`, message`elected the preferred leaders of ${listed}`);
    case 'reassigned':
      return phrases(message`partitions of ${brief} were reassigned`, message`reassigned partitions of ${listed}`);
    case 'reassignment-cancelled':
      return phrases(message`the reassignment of ${brief} was cancelled`, message`cancelled the reassignment of ${listed}`);
    case 'partitions-added': {
      const from = operation.countBefore ? message` from ${operation.countBefore}` : '';
      return phrases(message`partitions were added to ${brief}`, message`increased ${listed}${from} to ${operation.count} partitions`);
    }
    case 'offsets-set':
    case 'offsets-deleted': {
      const verb = operation.kind === 'offsets-set' ? 'reset' : 'deleted';
      return phrases(
        message`the offsets of ${brief} were ${verb}`,
        message`${verb} the offsets of ${listed} in ${say.topics(operation.topics)}`,
      );
    }
    case 'acl-created':
    case 'acl-deleted': {
      const verb = operation.kind === 'acl-created' ? 'created' : 'deleted';
      const article = operation.kind === 'acl-created' ? 'an' : 'the';
      const resources = count === 1 ? patternMessage(aclMembers(operation.acl)) : brief;
      const subjectAndVerb = operations.length === 1 ? message`an ACL on ${resources} was` : message`ACLs on ${resources} were`;
      return phrases(message`${subjectAndVerb} ${verb}`, message`${verb} ${article} ACL that ${grantMessage(operation.acl)}`);
    }
    case 'quota':
      return phrases(quotaTitle(operation, operations.length), quotaPredicate(operation));
    case 'credential-set':
    case 'credential-deleted': {
      const verb = operation.kind === 'credential-set' ? 'set' : 'deleted';
      return phrases(
        message`the password of ${brief} was ${verb}`,
        message`${verb} the ${literal(operation.mechanism)} password of ${listed}`,
      );
    }
  }
}

export function resourceOfOperation(operation: AdminOperation): AnyResource {
  if ('topic' in operation) return operation.topic;
  if ('group' in operation) return operation.group;
  if ('user' in operation) return { typeName: 'USER', name: operation.user };
  if ('acl' in operation) return operation.target;
  return { typeName: 'QUOTA', name: operation.entity.map(({ name }) => name ?? '').join(' ') };
}

type QuotaOperation = Extract<AdminOperation, { kind: 'quota' }>;

function quotaTitle({ entity, key, value }: QuotaOperation, changeCount: number): Message {
  if (changeCount > 1) return message`client quotas were changed ${say.times(changeCount)}`;

  // A valid entity has at most two parts: a user and a client id.
  return message`quota ${literal(key)} was ${value === null ? 'removed' : 'set'} for ${quotaEntityMessage(entity.slice(0, 2))}`;
}

function quotaPredicate(operation: QuotaOperation): Message {
  const { key, value } = operation;
  if (value === null) return message`removed ${quotaMessage(operation)}`;
  return message`set ${quotaMessage(operation)} to ${quotaValueMessage({ key, value })}`;
}
