import { type Acl, ANY_PRINCIPAL, coversResource } from '../../../../protocol/schema/acls.ts';
import { type Quota, quotaEntitiesOf, quotaId } from '../../../../protocol/schema/quotas.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { principalOf } from '../../../entities/access/access.ts';
import { namedResource } from '../../../entities/resources.ts';
import { quotaClientOf, userOfQuota } from '../../../inference/access/quota-decisions.ts';
import type { NamedResource } from '../../../model/requests/stored-failure.ts';
import { failuresOfClients } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { Subjects } from '../../shared/subjects.ts';

/** Which ACLs and quotas concern the subjects of a page of `describe`: the clients, topics or groups that the page is about. */
export class AccessConcerns {
  readonly #facts: ScopeFacts;
  /** Each client is represented by its last request, with the client's first principal filled in. */
  readonly #requests: readonly RequestInfo[];
  readonly #principals: ReadonlySet<string | null>;
  /** The page's topics and groups, and the resources for which the page's clients got errors. */
  readonly #resources: readonly NamedResource[];

  constructor(facts: ScopeFacts, { clients, topics, groups }: Subjects) {
    const { model } = facts;
    const profiles = clients.flatMap((client) => model.profiles.of(client) ?? []);
    const refusedResources = failuresOfClients(facts, clients).flatMap(({ resource }) => resource ?? []);

    this.#facts = facts;
    this.#requests = profiles.map(({ lifeCycle, principals }) => ({ ...lifeCycle.lastRequest, principal: principals[0] ?? null }));
    this.#principals = new Set(this.#requests.flatMap((request) => [ANY_PRINCIPAL, principalOf(model, request)]));
    this.#resources = [...topics.map(namedResource), ...groups.map(namedResource), ...refusedResources];
  }

  /** Whether an ACL is for the principal of one of the clients, or covers one of the resources. */
  includesAcl(acl: Acl): boolean {
    return this.#principals.has(acl.principal) || this.#resources.some((resource) => coversResource(acl, resource));
  }

  /** Finds a client that the quota may apply to, and returns that client's request. */
  requestUnderQuota({ entity, key }: Pick<Quota, 'entity' | 'key'>): RequestInfo | undefined {
    const wantedId = quotaId({ entity, key });
    return this.#requests.find((request) => {
      const { user, clientId } = quotaClientOf(this.#facts.model, request);
      // A client whose login the capture lacks may be any user, including the one that the quota names.
      const client = { user: user ?? userOfQuota({ entity }), clientId };
      return quotaEntitiesOf(client).some((clientEntity) => quotaId({ entity: clientEntity, key }) === wantedId);
    });
  }
}
