import { isNonEmpty, type NonEmpty, unique } from '../../../base/collections.ts';
import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { iamActionsFor } from '../../../protocol/schema/iam-actions.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { hasWrongName, IDEMPOTENT_WRITE, type MissingAcl, needsAnyTopic } from '../../inference/access/acl-decisions.ts';
import { authorizerOf } from '../../inference/access/authorizers.ts';
import { type NeededRight, neededRights } from '../../inference/access/needed-rights.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import type { ErrorSummary } from '../requests/error-summary.ts';
import { joinSentences } from '../sentences.ts';
import { aclAdvice } from './acl-advice.ts';
import { aclMessage, choiceSentence, granteeOf, resourceOf } from './needed-acls.ts';

// What to do about authorization errors that no success followed, in the terms of the server's access control.

const MAX_NAMED_RIGHTS = 3;

/** Null if no right is known to be missing. `isAfterChange`: the advice follows a sentence that asks why an ACL was changed. */
export function refusalAdvice(model: Model, summary: ErrorSummary, { isAfterChange = false } = {}): Message | null {
  const { misnamed = [], grantable = [] } = Object.groupBy(neededRights(model, summary.failures), (right) =>
    hasWrongName(right, right.failures[0]) ? 'misnamed' : 'grantable',
  );
  return joinSentences(
    isNonEmpty(misnamed) && nameAdvice(misnamed),
    isNonEmpty(grantable) && accessAdvice(model, summary, grantable, isAfterChange),
  );
}

function nameAdvice(rights: NonEmpty<NeededRight>): Message {
  const clients = unique(rights, ({ failures: [{ request }] }) => request.client);
  const resources = say.list(rights.map(resourceOf), MAX_NAMED_RIGHTS);
  return joinSentences(
    message`correct the name in ${say.clientsInBrief(clients)}, and grant nothing on ${resources}`,
    message`Kafka takes a name in a request literally, never as a pattern or a list`,
  );
}

function accessAdvice(model: Model, { clients }: ErrorSummary, rights: NonEmpty<NeededRight>, isAfterChange: boolean): Message | null {
  if (rights.every(isAutoCreation)) {
    const topics = say.list(rights.map(resourceOf));
    return message`if the name is right, create ${topics}. Grant CREATE only if ${say.clientsInBrief(clients)} should create topics itself`;
  }

  const rightsByAuthorizer = Map.groupBy(rights, ({ failures: [{ request }] }) => authorizerOf(model, request));
  const { acls = [], iam = [], service = [] } = Object.fromEntries(rightsByAuthorizer);
  return joinSentences(
    isNonEmpty(acls) && aclAdvice(model, acls, isAfterChange),
    isNonEmpty(iam) && iamAdvice(iam),
    isNonEmpty(service) && serviceAdvice(service),
  );
}

function isAutoCreation({ operation, failures }: NeededRight): boolean {
  return operation === 'CREATE' && failures.every(({ request }) => request.apiKey === METADATA);
}

function iamAdvice(rights: NonEmpty<NeededRight>): Message {
  const needsProducerId = rights.some(({ failures }) => failures.some(needsAnyTopic));
  const actions = [...rights, ...(needsProducerId ? [IDEMPOTENT_WRITE] : [])].map(iamActionsMessage);
  return joinSentences(
    message`if ${granteeOf(rights)} should have this access, allow ${say.list(actions, MAX_NAMED_RIGHTS)} in its IAM policy`,
    choiceSentence(rights, iamActionsMessage),
    message`ACLs do not apply to IAM logins`,
  );
}

/** `kafka-cluster:ReadData with kafka-cluster:DescribeTopic on topic "orders"` */
function iamActionsMessage(acl: MissingAcl): Message {
  const actions = iamActionsFor({ operation: acl.operation, resourceType: acl.typeName });
  if (actions.length === 0) return message`the action that corresponds to ${aclMessage(acl)}`;
  return message`${literal(actions.join(' with '))} on ${resourceOf(acl)}`;
}

function serviceAdvice(rights: NonEmpty<NeededRight>): Message {
  const access = say.list(rights.map(aclMessage), MAX_NAMED_RIGHTS);
  return joinSentences(
    message`if ${granteeOf(rights)} should have this access, allow the equivalent of ${access} in the service's own access control`,
    choiceSentence(rights, aclMessage),
    message`the server does not offer CreateAcls, so kafka-acls cannot do that`,
  );
}
