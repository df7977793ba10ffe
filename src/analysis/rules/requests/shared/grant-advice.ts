import { ANONYMOUS } from '../../../../pipeline/kafka/exchange.ts';
import { METADATA } from '../../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { impliedAclSentence, neededAclMessage } from '../../../findings/wording/needed-acls.ts';
import { joinSentences } from '../../../findings/wording/sentences.ts';
import { missingAcl } from '../../../inference/requests/acl-decisions.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { principalsMessage } from './acl-wording.ts';
import type { ErrorSummary } from './error-summary.ts';

// What to do about requests that were refused because no ACL allows them.

const MAX_ADVISED_ACLS = 2;

export function grantAdvice(
  model: Model,
  { failures, clients, resources, hasRecovered }: ErrorSummary,
  principals: readonly string[],
): Message {
  const who = say.clientsInBrief(clients);
  if (hasRecovered) return message`later requests succeeded, so no further ACL is needed. Check that ${who} should have this access`;

  const isAutoCreation = failures.every((each) => each.request.apiKey === METADATA && missingAcl(model, each)?.operation === 'CREATE');
  if (isAutoCreation)
    return message`if the name is right, create ${resources.listed}. Grant CREATE only if ${who} should create topics itself`;

  const access = neededAccess(model, failures);
  // If DESCRIBE was refused, the advice may name READ or WRITE instead. This sentence then says that such an ACL includes DESCRIBE.
  const impliesDescribeSentence = impliedAclSentence(model, failures);
  if (principals.includes(ANONYMOUS))
    return joinSentences(
      message`if ${who} should have this access, configure a login as a user with ${access}`,
      impliesDescribeSentence,
      message`an ACL for User:ANONYMOUS would admit everybody who can connect without a login`,
    );

  const grantee = principals.length > 0 ? principalsMessage(principals) : who;
  const grant = message`if ${grantee} should have this access, grant ${access}`;
  const usesIam = clients.some((client) => model.profiles.of(client)?.settings.get('sasl.mechanism')?.includes('AWS_MSK_IAM'));
  if (!usesIam) return joinSentences(message`${grant} with kafka-acls --add`, impliesDescribeSentence);

  // In an IAM policy, no action includes another.
  const needsDescribeToo = impliesDescribeSentence !== null;
  return message`${grant} in the IAM policy${needsDescribeToo ? ', together with DESCRIBE' : ''}`;
}

function neededAccess(model: Model, failures: ErrorSummary['failures']) {
  const aclNames = failures.flatMap((failure) => {
    const acl = missingAcl(model, failure);
    return acl ? [neededAclMessage(failure.request.apiKey, acl)] : [];
  });
  return aclNames.length > 0 ? say.list(aclNames, MAX_ADVISED_ACLS) : 'the missing ACL';
}
