import { grouped, type NonEmpty, unique } from '../../../printed/grouped.ts';
import { type Message, message } from '../../../printed/message.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Cluster } from '../../model/cluster.ts';
import { aclMessage, type MissingAcl, missingAcl } from './shared/acls.ts';
import { errorFinding, frequencyMessage, recoverySentence, summarize } from './shared/error-findings.ts';
import { briefClients } from './shared/names.ts';
import { errorsByCause, type ReportableError } from './shared/triage.ts';

/** Beyond so many findings, clients that lack the same operation on different resources are one. */
const MAX_FINDINGS = 5;

export const rightMissing: Rule = {
  code: 'right-missing',
  docs: {
    title: 'Missing ACL',
    what: 'Brokers refused requests because the principal lacks an ACL. The finding names the operation and the resource.',
    routineWhen: 'The client is not meant to have access.',
    action:
      'Add an ACL for exactly this resource with kafka-acls, or remove the DENY that overrides it. ' +
      'With allow.everyone.if.no.acl.found, a wildcard or prefixed ACL locks other principals out of the resources that had no ACL. ' +
      'On Amazon MSK with IAM, ACLs have no effect, so change the IAM policy instead.',
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    for (const errors of errorsByCause(cluster, 'acl')) for (const group of bySameAcls(cluster, errors)) yield describe(cluster, group);
  },
};

/** Joins the errors of clients that lack the same ACLs. */
function bySameAcls(cluster: Cluster, errors: readonly ReportableError[]): NonEmpty<ReportableError>[] {
  const byClient = grouped(errors, ({ failure: { origin } }) => [origin.client.serial, origin.principal]);
  const joinedBy = (identity: (acl: MissingAcl | null) => unknown) =>
    grouped(byClient, (own) => unique(own, ({ failure }) => JSON.stringify(identity(missingAcl(cluster, failure)))).sort());
  const byAcl = joinedBy((acl) => acl);
  const groups = byAcl.length <= MAX_FINDINGS ? byAcl : joinedBy((acl) => [acl?.operation, acl?.typeName]);
  return groups.map((clients) => clients.flat() as NonEmpty<ReportableError>);
}

function describe(cluster: Cluster, errors: NonEmpty<ReportableError>): Finding {
  const summary = summarize(cluster, errors);
  const { failure, clients, apis, codes } = summary;
  const needed = errors.flatMap((each) => missingAcl(cluster, each.failure) ?? []);
  const acls = grouped(needed, (acl) => acl).map(([acl]) => acl);
  const principals = unique(errors, (each) => each.failure.origin.principal).filter((name) => name !== null);
  const lacking =
    principals.length > 0
      ? message`${say.plural(principals.length, 'principal')} ${say.listed(principals.map(say.principal))} ${principals.length > 1 ? 'lack' : 'lacks'}`
      : message`${clients.length > 1 ? 'the clients lack' : 'the client lacks'}`;
  const mayNeedCreate = errors.every((each) => each.failure.details.mayCreate) && acls[0]?.operation === 'DESCRIBE';
  const finding = errorFinding(summary);
  const resources = acls.flatMap(({ typeName, name }) => (name === null ? [] : { typeName, name }));
  return {
    ...finding,
    title: message`${briefClients(clients)} ${unique(clients, ({ id }) => id).length > 1 ? 'lack' : 'lacks'} ${briefAcls(acls)}`,
    text: [
      message`${say.listed(apis.map(say.api))} from ${say.clients(clients)} failed ${frequencyMessage(summary)} with ${say.listed(codes.map(say.error))}`,
      message`${lacking} an ACL for ${acls.length > 0 ? say.listed(acls.map(aclMessage)) : 'these requests'}`,
      mayNeedCreate && message`if the topic does not exist, the missing operation may be CREATE instead`,
      recoverySentence(summary),
    ],
    about: { ...finding.about, resources },
    client: failure.origin.client.host,
  };
}

/** For the title. */
function briefAcls(acls: readonly MissingAcl[]): Message {
  const [first] = acls;
  if (first === undefined) return message`an ACL`;
  if (acls.length === 1) return message`an ACL for ${aclMessage(first)}`;
  return message`${say.counted(acls.length, 'ACL')}, including ${aclMessage(first)}`;
}
