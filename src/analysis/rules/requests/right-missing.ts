import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { ANONYMOUS } from '../../../pipeline/kafka/exchange.ts';
import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { aclResourceMessage } from '../../../wording/access.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Finding, Rule, Sentences, Slots } from '../../findings/rule.ts';
import {
  aclMessage,
  explainRefusal,
  furtherAclSentence,
  impliedAclSentence,
  neededAclMessage,
  possibleDenials,
  type Refusal,
  refusalOf,
} from '../../findings/wording/acl-sentences.ts';
import { successSentence } from '../../findings/wording/recoveries.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { type MissingAcl, missingAcl } from '../../inference/requests/acl-decisions.ts';
import { errorsByCause, type ReportableError } from '../../inference/requests/triage.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { type ErrorSummary, errorFinding, frequencyMessage, summarize } from './shared/error-findings.ts';
import { peerSentences } from './shared/error-peers.ts';

/** If there would be more findings than this, clients that lack the same operation on different resources share a finding. */
const MAX_FINDINGS = 5;
const MAX_ADVISED_ACLS = 2;

export const rightMissing: Rule = {
  code: 'right-missing',
  docs: {
    title: 'Missing ACL',
    what:
      'Brokers refused requests because no ACL allows the operation, or one denies it. The finding names the operation and the resource. ' +
      'Where the capture shows ACLs, it also names the one that decided, or else the most similar one and why it does not match.',
    causes: [
      'No ACL allows the operation on the resource.',
      'A DENY overrides the ALLOW.',
      'The ACL was just created, and the broker has not applied it yet.',
      'The broker sees another principal or address than the ACL names, because of a principal mapping rule or a proxy.',
      'The broker uses an authorizer that ignores ACLs.',
    ],
    routineWhen: 'The client is not meant to have access.',
    action:
      'If the principal should have this access, add an ACL for exactly this resource with kafka-acls. If a DENY blocks it, first ' +
      'ask who set that. With allow.everyone.if.no.acl.found, a wildcard or prefixed ACL locks other principals out of the resources ' +
      'that had no ACL. On Amazon MSK with IAM, ACLs have no effect, so change the IAM policy instead.',
  },
  causedBy: ['change-broke-requests'],
  *find(model) {
    for (const errors of errorsByCause(model, 'acl')) for (const group of bySameAcls(model, errors)) yield describe(model, group);
  },
};

/** Joins the errors of clients that lack the same ACLs. */
function bySameAcls(model: Model, errors: readonly ReportableError[]): NonEmpty<ReportableError>[] {
  const byClient = groupByFields(errors, ({ failure: { request } }) => [request.client.serial, request.principal]);
  const joinedBy = (identity: (acl: MissingAcl | null) => unknown) =>
    groupByFields(byClient, (own) => unique(own, ({ failure }) => JSON.stringify(identity(missingAcl(model, failure)))).sort());
  const byAcl = joinedBy((acl) => acl);
  const groups = byAcl.length <= MAX_FINDINGS ? byAcl : joinedBy((acl) => [acl?.operation, acl?.typeName]);
  return groups.map((clients) => clients.flat() as NonEmpty<ReportableError>);
}

function describe(model: Model, errors: NonEmpty<ReportableError>): Finding {
  const summary = summarize(errors);
  const { failures, failure, clients, apis, codes } = summary;
  const needed = failures.flatMap((each) => missingAcl(model, each) ?? []);
  const acls = groupByFields(needed, (acl) => acl).map(([acl]) => acl);
  const principals = unique(failures, ({ request }) => request.principal).filter((name) => name !== null);
  const refusals = failures.map((each) => refusalOf(model, each));
  // Another ALLOW would not help a client that a DENY blocks or may block, or for which an ALLOW exists.
  const hasAcl = refusals.every((each) => each !== null && (each.acl !== undefined || possibleDenials(each).length > 0));
  const refusal = refusals.find((each) => each?.outcome === 'denied') ?? refusals.find(Boolean);
  // A change that caused the errors has a finding of its own, which names the ACL.
  const {
    sentences = [],
    probableCause,
    action,
    acl: named,
  } = refusal && errors[0].cause === undefined ? explainRefusal(model, refusal) : {};
  const further = acls[0] && acls.length === 1 ? furtherAclSentence(failure.request.apiKey, acls[0]) : null;
  const mayNeedCreate = failures.every(({ details }) => details.mayCreate) && acls[0]?.operation === 'DESCRIBE';
  const resources = [...acls, ...(named ? [named] : [])].flatMap(({ typeName, name }) => (name === null ? [] : { typeName, name }));
  const isInTitle = principals.length === 0 && acls.length === 1 && further === null;
  const refused = (count: number) => verbOf(hasAcl, summary.hasRecovered, count);
  const creation = mayNeedCreate && message`if the topic does not exist, the missing operation may be CREATE instead`;
  // An ACL that almost matches is the better lead.
  const lack = inSentences(!isInTitle && refusalSentence(principals, clients.length, acls, refused), !named && creation);
  const explanation = inSentences(
    ...(refusal && (acls.length > 1 || principals.length > 1) ? aboutOneOfSeveral(refusal, sentences) : sentences),
  );
  const peers = inSentences(...peerSentences(model, summary));
  return errorFinding(summary, {
    title: message`${say.clientsInBrief(clients)} ${refused(unique(clients, ({ id }) => id).length)} ${briefAccess(acls, !hasAcl && further !== null)}${hasAcl ? '' : ' (ACL)'}`,
    ...(hasAcl
      ? denialSlots(refusals, lack, explanation, peers)
      : { cause: lack, seen: [explanation, peers], more: [further, named && creation] }),
    impact: message`${say.list(apis.map(say.api))}${clients.length > 1 ? message` from ${say.clients(clients)}` : ''} failed ${frequencyMessage(summary)} with ${say.list(codes.map(say.error))}`,
    outcome: successSentence(model, failures),
    action: action ?? (hasAcl ? undefined : grantAdvice(model, summary, principals)),
    probableCause,
    about: { resources },
    client: failure.request.client.host,
  });
}

function refusalSentence(
  principals: readonly string[],
  clientCount: number,
  acls: readonly MissingAcl[],
  verb: (count: number) => Message,
): Message {
  const who = principals.length > 0 ? principalsMessage(principals) : message`the ${say.plural(clientCount, 'client')}`;
  const access = acls.length > 0 ? say.list(acls.map(aclMessage)) : 'these requests';
  return message`${who} ${verb(principals.length || clientCount)} ${access}`;
}

/** For clients that have an ACL. Only a DENY that certainly matches is a proven cause. */
function denialSlots(
  refusals: readonly (Refusal | null)[],
  denied: Message | null,
  explanation: Message | null,
  peers: Message | null,
): Slots {
  return refusals.some((each) => each?.outcome === 'denied')
    ? { cause: explanation, seen: [denied, peers] }
    : { seen: [inSentences(denied, explanation), peers] };
}

function grantAdvice(model: Model, { failures, clients, resources, hasRecovered }: ErrorSummary, principals: readonly string[]): Message {
  const who = say.clientsInBrief(clients);
  if (hasRecovered) return message`later requests succeeded, so no further ACL is needed. Check that ${who} should have this access`;
  if (failures.every((each) => each.request.apiKey === METADATA && missingAcl(model, each)?.operation === 'CREATE'))
    return message`if the name is right, create ${resources.listed}. Grant CREATE only if ${who} should create topics itself`;
  const needed = failures.flatMap((failure) => {
    const acl = missingAcl(model, failure);
    return acl ? [neededAclMessage(failure.request.apiKey, acl)] : [];
  });
  const usesIam = clients.some((client) => model.profiles.of(client)?.settings.get('sasl.mechanism')?.includes('AWS_MSK_IAM'));
  const access = needed.length > 0 ? say.list(needed, MAX_ADVISED_ACLS) : 'the missing ACL';
  const implication = impliedAclSentence(model, failures);
  if (principals.includes(ANONYMOUS))
    return inSentences(
      message`if ${who} should have this access, configure a login as a user with ${access}`,
      implication,
      message`an ACL for User:ANONYMOUS would admit everybody who can connect without a login`,
    );

  const grant = message`if ${principals.length > 0 ? principalsMessage(principals) : who} should have this access, grant ${access}`;
  // In an IAM policy, no action includes another.
  if (usesIam) return message`${grant} in the IAM policy${implication ? ', together with DESCRIBE' : ''}`;
  return inSentences(message`${grant} with kafka-acls --add`, implication);
}

/** If a finding has several refusals, prefixes the first sentence with the one that is being explained. */
function aboutOneOfSeveral({ access }: Refusal, sentences: Sentences): Sentences {
  const [first, ...others] = sentences.filter(Boolean);
  return first ? [message`for ${aclMessage(access)}, ${first}`, ...others] : [];
}

function principalsMessage(names: readonly string[]): Message {
  return message`${say.plural(names.length, 'principal')} ${say.list(names.map(principalName))}`;
}

function principalName(name: string): Message {
  return message`${say.principal(name)}${name === ANONYMOUS ? ' (no login)' : ''}`;
}

/** "Not allowed" is true both without an ALLOW and with a DENY that the capture doesn't show. */
function verbOf(hasAcl: boolean, isOver: boolean, count: number): Message {
  return hasAcl ? message`${say.be(count, 'past')} denied` : message`${say.be(count, isOver ? 'past' : 'present')} not allowed`;
}

/** The end of the title. It names no operation if granting that one may not be enough. */
function briefAccess(acls: readonly MissingAcl[], mayNeedMore: boolean): Message {
  const [first] = acls;
  if (first === undefined) return message`access`;
  if (mayNeedMore && first.name !== null) return message`access to ${aclResourceMessage(first)}`;
  if (acls.length === 1) return aclMessage(first);
  return message`${say.pluralize(acls.length, 'operation')}, including ${aclMessage(first)}`;
}
