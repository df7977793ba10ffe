import { CREATE_ACLS, isControllerOffer } from '../../../protocol/schema/api-keys.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';

/** What decides on a request: Kafka's ACLs, an IAM policy on Amazon MSK, or the access control of a service that has no ACLs. */
export type Authorizer = 'acls' | 'iam' | 'service';

/** ACLs are assumed unless the capture shows otherwise. */
export function authorizerOf({ servers, profiles }: Model, { server, client, principal }: RequestInfo): Authorizer {
  const { hasIamLogins, offer } = servers.of(server);
  const hasIamMechanism = profiles.of(client)?.settings.get('sasl.mechanism')?.includes('AWS_MSK_IAM');
  // MSK has a listener of its own for IAM, so one login there also tells about those before the capture. An IAM login shows no principal.
  if (principal === null && (hasIamLogins || hasIamMechanism)) return 'iam';

  const lacksAcls = offer !== null && !isControllerOffer(offer.versions) && !offer.versions.has(CREATE_ACLS);
  return lacksAcls ? 'service' : 'acls';
}
