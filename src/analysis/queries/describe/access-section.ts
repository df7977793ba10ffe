import { type Acl, ANY_PRINCIPAL, coversResource } from '../../../protocol/schema/acls.ts';
import { type Quota, quotaEntitiesOf, quotaId } from '../../../protocol/schema/quotas.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { grantMessage, quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, message } from '../../../wording/message.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import { namedResource } from '../../entities/resources.ts';
import { quotaClientOf, quotasFor, userOfQuota } from '../../inference/requests/quota-decisions.ts';
import type { NamedResource } from '../../model/errors.ts';
import * as say from '../../wording/say.ts';
import { failuresOfClients, oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import type { Subjects } from '../shared/subjects.ts';
import { sentences, table } from '../shared/table.ts';

/** Which ACLs and quotas concern the subjects of a page. */
export class AccessConcerns {
  readonly #facts: ScopeFacts;
  /** A request of each of the subjects' clients, with its principal. */
  readonly #requests: readonly RequestInfo[];
  readonly #principals: ReadonlySet<string | null>;
  /** The subjects, and the resources that they were refused. */
  readonly #resources: readonly NamedResource[];

  constructor(facts: ScopeFacts, { clients, topics, groups }: Subjects) {
    const { model } = facts;
    const profiles = clients.flatMap((client) => model.profiles.of(client) ?? []);
    const refused = failuresOfClients(facts, clients).flatMap(({ resource }) => resource ?? []);
    this.#facts = facts;
    this.#requests = profiles.map(({ lifeCycle, principals }) => ({ ...lifeCycle.lastRequest, principal: principals[0] ?? null }));
    this.#principals = new Set(this.#requests.flatMap((request) => [ANY_PRINCIPAL, principalOf(model, request)]));
    this.#resources = [...[...topics, ...groups].map(namedResource), ...refused];
  }

  hasAcl(acl: Acl): boolean {
    return this.#principals.has(acl.principal) || this.#resources.some((resource) => coversResource(acl, resource));
  }

  /** A request of a client to which a quota may apply. A client whose login the capture lacks may be any user. */
  limitedBy({ entity, key }: Pick<Quota, 'entity' | 'key'>): RequestInfo | undefined {
    return this.#requests.find((request) => {
      const { user, clientId } = quotaClientOf(this.#facts.model, request);
      const client = { user: user ?? userOfQuota({ entity }), clientId };
      return quotaEntitiesOf(client).some((each) => quotaId({ entity: each, key }) === quotaId({ entity, key }));
    });
  }
}

/** When an admin operation, or a list of ACLs or quotas, was last seen; null if never. */
const lastEvidence = oncePerCapture((facts) => {
  const { operations } = facts.model;
  const evidence = [...operations.all(), ...operations.aclListings.all(), ...operations.quotaListings.all()];
  const times = evidence.map(({ request }) => request.answeredAt).filter((at) => facts.hasHappened(at));
  return times.length === 0 ? null : spanOf(times).last;
});

/** The ACLs and quotas that applied at the end. `server` is any server of the subjects' cluster. */
export function accessSection(facts: ScopeFacts, subjects: Subjects, server: Server | undefined): Section {
  const { model } = facts;
  const at = lastEvidence(facts);
  if (server === undefined || at === null) return { title: 'ACLs and quotas' };
  const { acls, quotas } = accessControlAt(model, server);
  const concerns = new AccessConcerns(facts, subjects);
  const quotaRows = facts.visit(quotas.entriesAt({ at })).flatMap((quota) => {
    const request = concerns.limitedBy(quota);
    if (request === undefined) return [];
    const isFirst = quotasFor(model, { ...request, answeredAt: at }, quota.key)[0] === quota;
    const verdict = isFirst ? 'of those seen, this one applies' : 'another one takes precedence';
    const doubt = quotaClientOf(model, request).user === null && 'the login was not seen, so it is unknown which quota applies';
    return {
      weight: 2 + Number(isFirst),
      text: [message`${quotaMessage(quota)} is ${quotaValueMessage(quota)}`, literal(doubt || verdict)],
    };
  });
  const aclRows = facts
    .visit(acls.entriesAt({ at }))
    .filter((acl) => concerns.hasAcl(acl))
    .map((acl) => ({ weight: Number(acl.permission === 'DENY'), text: [message`an ACL ${grantMessage(acl)}`] }));
  const rows = [...quotaRows, ...aclRows].sort((one, other) => other.weight - one.weight);
  const column = { heading: '', of: ({ text }: (typeof rows)[number]) => say.joined(' ', ...sentences(text)) };
  return table(facts, 'ACLs and quotas', rows, [column], { weightOf: ({ weight }) => weight });
}
