import { groupByFields, isNonEmpty, type NonEmpty, unique } from '../../../base/collections.ts';
import { ANONYMOUS } from '../../../pipeline/kafka/exchange.ts';
import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { aclResourceMessage } from '../../../wording/access.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Finding, Rule, Slots } from '../../findings/rule.ts';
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
import { joinSentences } from '../../findings/wording/sentences.ts';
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

/**
 * Groups errors into findings. All errors of one client and principal stay together, and clients share a finding if they lack the same set
 * of ACLs. If that gives too many findings, ACLs are compared without their resource names, so that READ on topic "a" and READ on topic "b"
 * count as the same.
 */
function bySameAcls(model: Model, errors: readonly ReportableError[]): NonEmpty<ReportableError>[] {
  const errorsByClient = groupByFields(errors, ({ failure: { request } }) => [request.client.serial, request.principal]);
  const groupClients = (identityOf: (acl: MissingAcl | null) => unknown) => {
    const keyOf = ({ failure }: ReportableError) => JSON.stringify(identityOf(missingAcl(model, failure)));
    const clientGroups = groupByFields(errorsByClient, (errorsOfClient) => unique(errorsOfClient, keyOf).sort());
    return clientGroups.map((clients) => clients.flat()).filter(isNonEmpty);
  };

  const groupsByAcl = groupClients((acl) => acl);
  return groupsByAcl.length <= MAX_FINDINGS ? groupsByAcl : groupClients((acl) => [acl?.operation, acl?.typeName]);
}

/** What the capture shows about the authorization errors of one finding. */
interface Diagnosis {
  readonly summary: ErrorSummary;
  readonly principals: readonly string[];
  /** The distinct ACLs that the requests needed. */
  readonly neededAcls: readonly MissingAcl[];
  /** Another ALLOW would not help: for each request, a DENY matches or may match, or an ALLOW already exists. */
  readonly isDenied: boolean;
  /** The refusal that the finding explains. One with a matching DENY is preferred. */
  readonly refusal: Refusal | null;
  /** How the captured ACLs relate to that refusal. Its `acl` is the one that decided, or that almost matches. */
  readonly explanation: ReturnType<typeof explainRefusal> | null;
}

function diagnose(model: Model, summary: ErrorSummary): Diagnosis {
  const { failures, errors } = summary;
  const neededAcls = failures.flatMap((failure) => missingAcl(model, failure) ?? []);
  const refusals = failures.flatMap((failure) => refusalOf(model, failure) ?? []);
  // A refusal is a failure with what the captured ACLs say about it. Its `acl` is the ALLOW or DENY that matches the request, if any.
  const refusalsWithMatchingAcl = refusals.filter((each) => each.acl !== undefined || possibleDenials(each).length > 0);
  const refusal = refusals.find(({ outcome }) => outcome === 'denied') ?? refusals[0] ?? null;
  // A change that caused the errors has a finding of its own, which names the ACL.
  const isExplainedElsewhere = errors[0].cause !== undefined;

  return {
    summary,
    principals: unique(failures, ({ request }) => request.principal).filter((name) => name !== null),
    neededAcls: groupByFields(neededAcls, (acl) => acl).map(([acl]) => acl),
    isDenied: refusalsWithMatchingAcl.length === failures.length,
    refusal,
    explanation: refusal === null || isExplainedElsewhere ? null : explainRefusal(model, refusal),
  };
}

function describe(model: Model, errors: NonEmpty<ReportableError>): Finding {
  const summary = summarize(errors);
  const diagnosis = diagnose(model, summary);
  const { principals, neededAcls, isDenied, explanation } = diagnosis;
  const namedAcls = explanation?.acl ? [...neededAcls, explanation.acl] : neededAcls;

  return errorFinding(summary, {
    title: titleOf(diagnosis),
    ...causeAndObservations(model, diagnosis),
    impact: impactOf(summary),
    outcome: successSentence(model, summary.failures),
    // Without an action of its own, the finding shows the general one in `docs`.
    action: explanation?.action ?? (isDenied ? undefined : grantAdvice(model, summary, principals)),
    probableCause: explanation?.probableCause,
    about: { resources: namedAcls.flatMap(({ typeName, name }) => (name === null ? [] : { typeName, name })) },
    client: summary.failure.request.client.host,
  });
}

/** For example, `client "a" is not allowed WRITE on topic "b" (ACL)`. */
function titleOf(diagnosis: Diagnosis): Message {
  const { summary, neededAcls, isDenied } = diagnosis;
  const clientIdCount = unique(summary.clients, ({ id }) => id).length;
  const wasRefused = message`${say.clientsInBrief(summary.clients)} ${verbOf(diagnosis, clientIdCount)}`;
  if (isDenied) return message`${wasRefused} ${briefAccess(neededAcls)}`;

  // The title names no operation if granting that one may not be enough.
  const [acl] = neededAcls;
  const namesOnlyResource = acl !== undefined && acl.name !== null && furtherNeedSentence(diagnosis) !== null;
  const access = namesOnlyResource ? message`access to ${aclResourceMessage(acl)}` : briefAccess(neededAcls);
  return message`${wasRefused} ${access} (ACL)`;
}

/**
 * `was denied` or `is not allowed`, in the plural for several subjects. The second wording is the cautious one: it is true both if an ALLOW
 * is missing and if there is a DENY that the capture doesn't show.
 */
function verbOf({ isDenied, summary }: Diagnosis, subjectCount: number): Message {
  if (isDenied) return message`${say.be(subjectCount, 'past')} denied`;
  return message`${say.be(subjectCount, summary.hasRecovered ? 'past' : 'present')} not allowed`;
}

function briefAccess(acls: readonly MissingAcl[]): Message {
  const [first] = acls;
  if (first === undefined) return message`access`;
  if (acls.length === 1) return aclMessage(first);
  return message`${say.pluralize(acls.length, 'operation')}, including ${aclMessage(first)}`;
}

/** If only one ACL was missing so far: which others the client will need once it has that one. */
function furtherNeedSentence({ summary, neededAcls }: Diagnosis): Message | null {
  const [acl, ...otherAcls] = neededAcls;
  return acl !== undefined && otherAcls.length === 0 ? furtherAclSentence(summary.failure.request.apiKey, acl) : null;
}

function causeAndObservations(model: Model, diagnosis: Diagnosis): Slots {
  const explanation = explanationMessage(diagnosis);
  const peers = joinSentences(...peerSentences(model, diagnosis.summary));

  // A captured ACL that almost matches is the better lead, so the hint about CREATE then moves to the details.
  const createHint = createHintOf(diagnosis);
  const hasBetterLead = Boolean(diagnosis.explanation?.acl);
  const refusal = joinSentences(refusalSentence(diagnosis), !hasBetterLead && createHint);
  if (!diagnosis.isDenied)
    return { cause: refusal, seen: [explanation, peers], more: [furtherNeedSentence(diagnosis), hasBetterLead && createHint] };

  // Only a DENY that certainly matches is a proven cause.
  if (diagnosis.refusal?.outcome === 'denied') return { cause: explanation, seen: [refusal, peers] };
  return { seen: [joinSentences(refusal, explanation), peers] };
}

/** The explanation covers only one refusal. If the finding has several, it begins by naming the access: `for WRITE on topic "b", ...`. */
function explanationMessage({ refusal, explanation, neededAcls, principals }: Diagnosis): Message | null {
  if (refusal === null || explanation === null) return null;

  const isOneOfSeveral = neededAcls.length > 1 || principals.length > 1;
  if (!isOneOfSeveral) return joinSentences(...explanation.sentences);

  const [first, ...others] = explanation.sentences.filter(Boolean);
  return first ? joinSentences(message`for ${aclMessage(refusal.access)}, ${first}`, ...others) : null;
}

/** A Metadata request that allows auto-creation (`mayCreate`) gets the same error whether DESCRIBE or CREATE is missing. */
function createHintOf({ summary, neededAcls }: Diagnosis): Message | null {
  const mayNeedCreate = summary.failures.every(({ details }) => details.mayCreate) && neededAcls[0]?.operation === 'DESCRIBE';
  return mayNeedCreate ? message`if the topic does not exist, the missing operation may be CREATE instead` : null;
}

/** Who was refused what; null if that would only repeat the title. */
function refusalSentence(diagnosis: Diagnosis): Message | null {
  const { summary, principals, neededAcls } = diagnosis;
  const access = neededAcls.length > 0 ? say.list(neededAcls.map(aclMessage)) : 'these requests';
  if (principals.length > 0) return message`${principalsMessage(principals)} ${verbOf(diagnosis, principals.length)} ${access}`;

  const isAclInTitle = neededAcls.length === 1 && furtherNeedSentence(diagnosis) === null;
  const clientCount = summary.clients.length;
  return isAclInTitle ? null : message`the ${say.plural(clientCount, 'client')} ${verbOf(diagnosis, clientCount)} ${access}`;
}

function impactOf(summary: ErrorSummary): Message {
  const { apis, clients, codes } = summary;
  const apiNames = say.list(apis.map(say.api));
  const requests = clients.length > 1 ? message`${apiNames} from ${say.clients(clients)}` : apiNames;
  return message`${requests} failed ${frequencyMessage(summary)} with ${say.list(codes.map(say.error))}`;
}

function grantAdvice(model: Model, { failures, clients, resources, hasRecovered }: ErrorSummary, principals: readonly string[]): Message {
  const who = say.clientsInBrief(clients);
  if (hasRecovered) return message`later requests succeeded, so no further ACL is needed. Check that ${who} should have this access`;

  const isAutoCreation = failures.every((each) => each.request.apiKey === METADATA && missingAcl(model, each)?.operation === 'CREATE');
  if (isAutoCreation)
    return message`if the name is right, create ${resources.listed}. Grant CREATE only if ${who} should create topics itself`;

  const aclNames = failures.flatMap((failure) => {
    const acl = missingAcl(model, failure);
    return acl ? [neededAclMessage(failure.request.apiKey, acl)] : [];
  });
  const access = aclNames.length > 0 ? say.list(aclNames, MAX_ADVISED_ACLS) : 'the missing ACL';
  // If DESCRIBE was refused, the advice may name READ or WRITE instead. This sentence then says that such an ACL includes DESCRIBE.
  const implication = impliedAclSentence(model, failures);
  if (principals.includes(ANONYMOUS))
    return joinSentences(
      message`if ${who} should have this access, configure a login as a user with ${access}`,
      implication,
      message`an ACL for User:ANONYMOUS would admit everybody who can connect without a login`,
    );

  const grant = message`if ${principals.length > 0 ? principalsMessage(principals) : who} should have this access, grant ${access}`;
  const usesIam = clients.some((client) => model.profiles.of(client)?.settings.get('sasl.mechanism')?.includes('AWS_MSK_IAM'));
  // An ACL for another operation may imply DESCRIBE, but in an IAM policy no action includes another.
  if (usesIam) return message`${grant} in the IAM policy${implication ? ', together with DESCRIBE' : ''}`;
  return joinSentences(message`${grant} with kafka-acls --add`, implication);
}

function principalsMessage(names: readonly string[]): Message {
  return message`${say.plural(names.length, 'principal')} ${say.list(names.map(principalName))}`;
}

function principalName(name: string): Message {
  return message`${say.principal(name)}${name === ANONYMOUS ? ' (no login)' : ''}`;
}
