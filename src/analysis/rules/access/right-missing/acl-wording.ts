import { unique } from '../../../../base/collections.ts';
import { CLUSTER_AUTHORIZATION_FAILED } from '../../../../protocol/schema/error-codes.ts';
import { aclResourceMessage } from '../../../../wording/access.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Slots } from '../../../findings/rule.ts';
import type { MissingAcl } from '../../../inference/access/acl-decisions.ts';
import { needsAnyTopic } from '../../../inference/access/acl-decisions.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { aclMessage, furtherAclSentence, principalsMessage } from '../../../wording/access/needed-acls.ts';
import { peerSentences } from '../../../wording/requests/error-peers.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import type { AclDiagnosis } from './acl-diagnosis.ts';

// The title and text of a finding about authorization errors. `isGrantUseless` means that another ALLOW would not help, because a DENY may
// match or an ALLOW already exists. The finding then says "was denied", and doesn't present a missing ACL as the cause.

const TITLE_ENDINGS = { acls: ' (ACL)', iam: ' (IAM)', service: '' } as const;

/** For example, `client "a" is not allowed WRITE on topic "b" (ACL)`. */
export function aclTitle(diagnosis: AclDiagnosis): Message {
  const { summary, neededAcls, isGrantUseless } = diagnosis;
  const clientIdCount = unique(summary.clients, ({ id }) => id).length;
  const clientsAndVerb = message`${say.clientsInBrief(summary.clients)} ${verbOf(diagnosis, clientIdCount)}`;
  if (isGrantUseless) return message`${clientsAndVerb} ${briefAccess(neededAcls)}`;
  return message`${clientsAndVerb} ${accessToGrant(diagnosis)}${TITLE_ENDINGS[diagnosis.authorizer]}`;
}

/** `WRITE on topic "b"`, or just `access to topic "b"` if granting that one operation may not be enough. */
function accessToGrant(diagnosis: AclDiagnosis): Message {
  const [acl] = diagnosis.neededAcls;
  const hasResourceName = acl !== undefined && acl.name !== null;
  if (hasResourceName && mayNeedFurtherAcls(diagnosis)) return message`access to ${aclResourceMessage(acl)}`;
  return briefAccess(diagnosis.neededAcls);
}

/**
 * `was denied` or `is not allowed`, in the plural for several subjects. The second wording is the cautious one: it is true both if an ALLOW
 * is missing and if there is a DENY that the capture doesn't show.
 */
function verbOf({ isGrantUseless, state }: AclDiagnosis, subjectCount: number): Message {
  if (isGrantUseless) return message`${say.be(subjectCount, 'past')} denied`;
  return message`${say.be(subjectCount, state === 'lasting' ? 'present' : 'past')} not allowed`;
}

function briefAccess(acls: readonly MissingAcl[]): Message {
  const [first] = acls;
  if (first === undefined) return message`access`;
  if (acls.length === 1) return aclMessage(first);
  return message`${say.pluralize(acls.length, 'operation')}, including ${aclMessage(first)}`;
}

function mayNeedFurtherAcls(diagnosis: AclDiagnosis): boolean {
  return furtherNeedSentence(diagnosis) !== null;
}

/** If only one ACL was missing so far: which others the client will need once it has that one. */
function furtherNeedSentence({ summary, neededAcls, misnamedAcls, isDescribeEnough, authorizer }: AclDiagnosis): Message | null {
  const [acl, ...otherAcls] = neededAcls;
  if (acl === undefined || otherAcls.length > 0 || misnamedAcls.length > 0 || isDescribeEnough || authorizer !== 'acls') return null;
  return furtherAclSentence(summary.failure.request.apiKey, acl);
}

/** Divides the sentences among the finding's cause, its observations (`seen`) and its details (`more`). */
export function causeAndObservations(model: Model, diagnosis: AclDiagnosis): Slots {
  // A captured ACL that almost matches is the better lead, so the hint about CREATE then moves to the details.
  const hint = autoCreationHintOf(diagnosis);
  const isHintInDetails = Boolean(diagnosis.explanation?.acl);

  const whoWasRefused = joinSentences(
    refusalSentence(diagnosis),
    ...wrongNameSentences(diagnosis),
    isHintInDetails ? null : hint,
    producerIdSentence(diagnosis),
  );
  const whyRefused = explanationMessage(diagnosis);
  const peers = diagnosis.state === 'lasting' ? joinSentences(...peerSentences(model, diagnosis.summary)) : null;

  if (diagnosis.isGrantUseless) {
    if (diagnosis.isDenyProven) return { cause: whyRefused, seen: [whoWasRefused, peers] };
    return { seen: [joinSentences(whoWasRefused, whyRefused), peers] };
  }
  return { cause: whoWasRefused, seen: [whyRefused, peers], more: [furtherNeedSentence(diagnosis), isHintInDetails && hint] };
}

function wrongNameSentences({ misnamedAcls }: AclDiagnosis): (Message | false)[] {
  const { TOPIC: topics = [], ...others } = Object.groupBy(misnamedAcls, ({ typeName }) => typeName);
  const otherResources = Object.values(others).flat().map(aclResourceMessage);
  return [
    topics.length > 0 && message`${say.list(topics.map(aclResourceMessage))} cannot exist, since Kafka allows no such name`,
    otherResources.length > 0 && message`no ACL can be limited to ${say.list(otherResources)}`,
  ];
}

/** The explanation covers only one refusal. If the finding has several, it begins by naming the access: `for WRITE on topic "b", ...`. */
function explanationMessage({ example, explanation, neededAcls, principals }: AclDiagnosis): Message | null {
  if (example === null || explanation === null) return null;

  const isOneOfSeveral = neededAcls.length > 1 || principals.length > 1;
  const [first, ...others] = explanation.sentences.filter(Boolean);
  // A single sentence without an ACL either names the resource itself, or holds for all of them.
  const isClearAlone = others.length === 0 && explanation.acl === undefined;
  if (!isOneOfSeveral || isClearAlone) return joinSentences(...explanation.sentences);

  return first ? joinSentences(message`for ${aclMessage(example.access)}, ${first}`, ...others) : null;
}

/** A Metadata request that allows auto-creation (`mayCreate`) gets the same error whether DESCRIBE or CREATE is missing. */
function autoCreationHintOf({ summary, neededAcls, misnamedAcls }: AclDiagnosis): Message | null {
  if (misnamedAcls.length > 0) return null;

  const mayNeedCreate = summary.failures.every(({ details }) => details.mayCreate) && neededAcls[0]?.operation === 'DESCRIBE';
  return mayNeedCreate ? message`if the topic does not exist, the missing operation may be CREATE instead` : null;
}

/** The error's name suggests an ACL on the cluster, which a producer doesn't need (`KafkaApis.handleInitProducerIdRequest`). */
function producerIdSentence({ summary, neededAcls }: AclDiagnosis): Message | null {
  const needsTopic = neededAcls.some(({ typeName, operation }) => typeName === 'TOPIC' && operation === 'WRITE');
  if (!needsTopic || !summary.failures.some(needsAnyTopic)) return null;

  return message`a producer that may write to no topic gets ${say.error(CLUSTER_AUTHORIZATION_FAILED)}`;
}

/** Who was refused what; null if that would only repeat the title. */
function refusalSentence(diagnosis: AclDiagnosis): Message | null {
  const { summary, principals, neededAcls } = diagnosis;
  const access = neededAcls.length > 0 ? say.list(neededAcls.map(aclMessage)) : 'these requests';
  if (principals.length > 0) return message`${principalsMessage(principals)} ${verbOf(diagnosis, principals.length)} ${access}`;

  const isAclInTitle = neededAcls.length === 1 && !mayNeedFurtherAcls(diagnosis);
  const clientCount = summary.clients.length;
  return isAclInTitle ? null : message`the ${say.plural(clientCount, 'client')} ${verbOf(diagnosis, clientCount)} ${access}`;
}
