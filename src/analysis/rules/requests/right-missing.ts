import { grouped, indexed, type NonEmpty, unique } from '../../../printed/grouped.ts';
import { message, plain } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { aclMessage, type MissingAcl, missingAcl } from './shared/acls.ts';
import { describeErrors, type ReportableError, reportableErrorsOf } from './shared/triage.ts';

/** Beyond so many findings, clients that lack the same operation on different resources are one. */
const MAX_FINDINGS = 5;

export const rightMissing: Rule = {
  code: 'right-missing',
  docs: {
    what: 'Clients were refused for lack of an ACL. The finding names the operation and the resource.',
    routineWhen: 'The client is not meant to have access.',
    action:
      'Add an ACL for exactly this resource with kafka-acls, or remove the DENY that overrides it. ' +
      'With allow.everyone.if.no.acl.found, a wildcard or prefixed ACL locks others out of the resources that had none. ' +
      'On Amazon MSK with IAM, ACLs have no effect: change the IAM policy.',
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    const aclsOf = (group: readonly ReportableError[]) => group.map(({ failure }) => missingAcl(cluster, failure));
    const byClient = reportableErrorsOf(cluster, 'acl', ({ origin }) => [origin.client.serial, origin.principal], Number.POSITIVE_INFINITY);
    for (const ofCause of indexed(byClient, ([{ cause }]) => cause).values()) {
      const merged = (identity: (acl: MissingAcl | null) => unknown) =>
        grouped(ofCause, (group) => unique(aclsOf(group), (acl) => JSON.stringify(identity(acl))).sort());
      const byAcl = merged((acl) => acl);
      for (const clients of byAcl.length <= MAX_FINDINGS ? byAcl : merged((acl) => [acl?.operation, acl?.typeName])) {
        const group = clients.flat() as NonEmpty<ReportableError>;
        const [{ failure }] = group;
        const { apis, often, ending, members } = describeErrors(cluster, group);
        const who = say.listed(clients.map(([each]) => say.user(each.failure.origin)));
        const acls = say.listed(aclsOf(group).map((acl) => (acl === null ? plain('it') : aclMessage(acl))));
        const orCreate =
          group.every((each) => each.failure.details.mayCreate) && aclsOf(group)[0]?.operation === 'DESCRIBE'
            ? ' (or CREATE, if it does not exist)'
            : '';
        yield {
          ...members,
          message: message`${who} ${clients.length > 1 ? 'lack' : 'lacks'} an ACL for ${acls}${orCreate}: ${apis} failed ${often}${ending}`,
          client: failure.origin.client.host,
        };
      }
    }
  },
};
