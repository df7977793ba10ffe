import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import type { Acl } from '../../../../protocol/schema/acls.ts';
import type { Quota } from '../../../../protocol/schema/quotas.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { grantMessage, quotaMessage, quotaValueMessage } from '../../../../wording/access.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, message } from '../../../../wording/message.ts';
import { accessControlAt } from '../../../entities/access/access.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { quotaClientOf, quotasFor } from '../../../inference/access/quota-decisions.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { Subjects } from '../../shared/subjects.ts';
import { punctuated, table } from '../../shared/tables/table.ts';
import { omittedSection } from '../empty-sections.ts';
import { AccessConcerns } from './access-concerns.ts';

const TITLE = 'ACLs and quotas';

/** Rows with a greater weight come first, and are kept if the table is too long. */
const WEIGHTS = { effectiveQuota: 3, otherQuota: 2, denyAcl: 1, allowAcl: 0 };

interface AccessRow {
  readonly weight: number;
  readonly text: Sentences;
}

/** The ACLs and quotas that applied at the end. `server` is any server of the subjects' cluster. */
export function accessSection(facts: ScopeFacts, subjects: Subjects, server: Server | undefined): Section {
  const at = lastEvidenceTime(facts);
  if (server === undefined || at === null) return omittedSection(TITLE);

  const { acls, quotas } = accessControlAt(facts.model, server);
  const concerns = new AccessConcerns(facts, subjects);
  const currentQuotas = quotas.entriesAt({ at });
  const currentAcls = acls.entriesAt({ at });
  facts.countTowardsWorkLimit(currentQuotas);
  facts.countTowardsWorkLimit(currentAcls);

  const quotaRows = currentQuotas.flatMap((quota) => {
    const matchingRequest = concerns.requestUnderQuota(quota);
    return matchingRequest ? [quotaRow(facts.model, quota, matchingRequest, at)] : [];
  });
  const aclRows = currentAcls.filter((acl) => concerns.includesAcl(acl)).map(aclRow);

  const rows = [...quotaRows, ...aclRows].sort((one, other) => other.weight - one.weight);
  const textOf = ({ text }: AccessRow) => say.joined(' ', ...punctuated(text));
  return table(facts, TITLE, rows, [{ heading: '', of: textOf }], { weightOf: ({ weight }) => weight });
}

/** When an admin operation, or a list of ACLs or quotas, was last seen; null if never. */
const lastEvidenceTime = oncePerCapture((facts) => {
  const { operations } = facts.model;
  const evidence = [...operations.all(), ...operations.aclListings.all(), ...operations.quotaListings.all()];
  const times = evidence.map(({ request }) => request.answeredAt).filter((at) => facts.isBeforeWindowEnd(at));
  return times.length === 0 ? null : spanOf(times).last;
});

/** Several quotas may match the sender of `request`, but only the one with the highest precedence applies. */
function quotaRow(model: Model, quota: Quota, request: RequestInfo, at: PacketPosition): AccessRow {
  // Quotas may have changed since the request, so look up the one that it would get at the time `at`.
  const repeatedRequest = { ...request, answeredAt: at };
  const [effectiveQuota] = quotasFor(model, repeatedRequest, quota.key);
  const isEffective = quota === effectiveQuota;
  const isUserKnown = quotaClientOf(model, request).user !== null;

  const verdict = isEffective ? 'of those seen, this one applies' : 'another one takes precedence';
  return {
    weight: isEffective ? WEIGHTS.effectiveQuota : WEIGHTS.otherQuota,
    text: [
      message`${quotaMessage(quota)} is ${quotaValueMessage(quota)}`,
      literal(isUserKnown ? verdict : 'the login was not seen, so it is unknown which quota applies'),
    ],
  };
}

function aclRow(acl: Acl): AccessRow {
  return { weight: acl.permission === 'DENY' ? WEIGHTS.denyAcl : WEIGHTS.allowAcl, text: [message`an ACL ${grantMessage(acl)}`] };
}
