import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { groupConfigAt, shareApis } from '../../entities/consumers/shares.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import type { LastingState } from '../../findings/course.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { changeBehindExpiry } from '../../inference/configs/group-changes.ts';
import { allLockExpiries, hasComeBack, LOCK_KEY, type PartitionExpiry, RENEW_KEY } from '../../inference/consumers/lock-expiries.ts';
import { INVALID_RECORD_STATE } from '../../model/consumers/share-groups/share-partitions.ts';
import type { Model } from '../../model/model.ts';
import { instantAt, secondsOf } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { setGroupConfigCommand } from '../../wording/configs/config-commands.ts';
import { groupChangeFields, lastGroupValue, longestDurationClause } from '../../wording/configs/group-changes.ts';
import { offsetsIn } from '../../wording/consumers/share-groups.ts';
import { joinSentences } from '../../wording/sentences.ts';

const LOCK_LIMIT_NOTE =
  'Brokers limit a lock to group.share.max.record.lock.duration.ms (60 s by default), and raising that needs restarts';
const TAKE_FEWER_RECORDS = message`take fewer records at a time (max.poll.records with share.acquire.mode=record_limit, or your library's equivalent)`;
const RENEWAL_IS_DISABLED = message`${say.configKey(RENEW_KEY)} is false for the group`;

export const lockExpired: Rule = {
  code: 'lock-expired',
  docs: {
    title: 'Record locks of a share group expired',
    what:
      'A member of a share group did not acknowledge records before their acquisition lock expired. ' +
      'The broker then delivers them again, so they may be processed twice. Each expiry counts towards the delivery limit.',
    causes: [
      'A member takes more records than it can process while the lock lasts.',
      'A member hangs.',
      `Somebody lowered ${LOCK_KEY} of the group.`,
      `The application renews its locks, but the group has ${RENEW_KEY}=false.`,
    ],
    routineWhen: 'A member hung once, and processing a record twice does no harm.',
    action:
      'Let a member take fewer records at a time (max.poll.records, with share.acquire.mode=record_limit). ' +
      "Or raise the group's share.record.lock.duration.ms, or renew the locks of slow records (AcknowledgeType.RENEW). " +
      `${LOCK_LIMIT_NOTE}.`,
  },
  *find(model) {
    const lateAcknowledgementErrors = failuresOf(model).filter(({ code }) => code === INVALID_RECORD_STATE);
    const errorsByTopic = groupBy(lateAcknowledgementErrors, ({ topic }) => topic);

    for (const expiries of groupByFields(allLockExpiries(model), ({ share }) => [share.group.serial, share.topic.serial]))
      yield findingOf(model, expiries, errorsByTopic.get(expiries[0].share.topic) ?? []);
  },
};

/** If a member's locks have kept expiring, the next expiry can't show until another lock has run out. */
function repeatedExpiries({ first: { request, lockMillis }, lastRequest, hasRepeats }: PartitionExpiry): LastingState[] {
  const hasExpiredAgain = hasRepeats && elapsed(request.answeredAt, lastRequest.answeredAt) >= 2 * lockMillis;
  return hasExpiredAgain ? [{ confirmedAt: instantAt(secondsOf(lastRequest.answeredAt) + lockMillis / 1000), isOver: false }] : [];
}

function findingOf(model: Model, expiries: NonEmpty<PartitionExpiry>, errors: readonly Failure[]): Finding {
  const [{ first, share }] = expiries;
  const { group, topic } = share;
  const requests = expiries.map((each) => each.first.request);
  const clients = unique(requests, ({ client }) => client);

  const records = sumOf(expiries, (each) => each.records);
  const redeliveredCount = sumOf(expiries, (each) => each.deliveredAgain);
  const refusedCount = sumOf(expiries, (each) => each.refused);
  // A record whose lock expired several times may be counted more than once.
  const upTo = expiries.some(({ hasRepeats }) => hasRepeats) ? 'up to ' : '';

  const { refusedRenewal } = first;
  const wasRenewalRefused = refusedRenewal !== null;
  const renewalConfig = wasRenewalRefused ? groupConfigAt(model, share, RENEW_KEY, refusedRenewal.sentAt) : null;
  const isRenewalConfigUnknown = renewalConfig === null;
  const mayRenewalBeDisabled = wasRenewalRefused && renewalConfig !== 'true';

  const hasRefusals = refusedCount > 0 || wasRenewalRefused;
  const relatedErrors = hasRefusals ? errors.filter(({ request }) => clients.includes(request.client)) : [];

  const cause = changeBehindExpiry(model, expiries[0]);
  const change = cause && groupChangeFields(model, cause, { otherwise: TAKE_FEWER_RECORDS });

  return findingFromRequests(requests, {
    title: message`locks of share ${say.group(group)} on ${say.topic(topic)} expired`,
    text: [
      message`${say.clients(clients)} of share ${say.group(group)} did not acknowledge ${upTo}${say.pluralize(records, 'record')} of ${say.topic(topic)} before the lock expired`,
      redeliveredCount > 0 && message`the broker delivered ${upTo}${say.number(redeliveredCount)} of them again`,
      refusedCount > 0 && message`it refused the late acknowledgement of ${upTo}${say.pluralize(refusedCount, 'record')}`,
      message`the first lock to expire was on ${offsetsIn(share, first)}, and lasted ${say.duration(first.lockMillis)} (${say.configKey(LOCK_KEY)})`,
      wasRenewalRefused && refusedRenewalSentence(renewalConfig),
    ],
    probableCause: wasRenewalRefused && isRenewalConfigUnknown ? RENEWAL_IS_DISABLED : null,
    action: mayRenewalBeDisabled ? enableRenewalAdvice(model, expiries[0]) : expiryAdvice(model, expiries),
    ...change?.slots,
    about: {
      clients: [...clients, ...(change?.clients ?? [])],
      groups: [group],
      topics: [topic],
      errors: relatedErrors.length > 0 ? [INVALID_RECORD_STATE] : [],
      configKeys: wasRenewalRefused ? [LOCK_KEY, RENEW_KEY] : [LOCK_KEY],
    },
    count: records,
    last: spanOf(expiries.map(({ lastRequest }) => lastRequest)).last,
    resource: group,
    evidence: { view: 'lines', apis: shareApis, resource: group },
    course: expiries.flatMap(repeatedExpiries),
    harm: { kind: 'failed', count: records },
    subjects: [...expiries.map((each) => each.share), ...relatedErrors],
  });
}

/** `renewalConfig` is null if the capture doesn't show it. */
function refusedRenewalSentence(renewalConfig: string | null): Message {
  const refusal = message`the broker had refused to renew it`;
  return renewalConfig === 'false' ? message`${refusal}, because ${RENEWAL_IS_DISABLED}` : refusal;
}

function expiryAdvice(model: Model, expiries: NonEmpty<PartitionExpiry>): Message {
  const clientOf = ({ first }: PartitionExpiry) => first.request.client;
  const slowClients = new Set(expiries.filter(hasComeBack).map(clientOf));
  const silentClients = unique(expiries, clientOf).filter((client) => !slowClients.has(client));
  if (silentClients.length === 0) return longerLockAdvice(model, expiries);

  const check = hangAdvice(silentClients);
  if (slowClients.size > 0) return joinSentences(check, message`for the members that were only slow, ${longerLockAdvice(model, expiries)}`);
  return joinSentences(check, message`a longer lock helps only a slow member. If a member hangs, its records would just wait longer`);
}

function hangAdvice(clients: readonly Client[]): Message {
  const check = message`check the log and a thread dump of ${say.clientsInBrief(clients)}, which sent no further fetch or acknowledgement`;
  return message`${check}. Restart a member that hangs`;
}

function longerLockAdvice(model: Model, expiries: NonEmpty<PartitionExpiry>): Message {
  const { group, request } = expiries[0].share;
  const config = message`${say.configKey(LOCK_KEY)} of ${say.group(group)}`;
  const tooShortMillis = maxOf(expiries, ({ first, shortestHoldMillis }) => shortestHoldMillis ?? (first.lockMillis || 0));

  const lastMillis = Number(lastGroupValue(model, group, LOCK_KEY, request.server));
  const wasRaised = lastMillis > tooShortMillis && expiries.every(({ first }) => lastMillis > first.lockMillis);
  if (wasRaised) return message`${config} was later raised to ${say.duration(lastMillis)}. Check that this is above the processing time`;

  const raise = message`raise ${config} above the processing time${longestDurationClause(group, LOCK_KEY, tooShortMillis)}`;
  return joinSentences(raise, message`or ${TAKE_FEWER_RECORDS}`, literal(LOCK_LIMIT_NOTE));
}

function enableRenewalAdvice(model: Model, { share: { group, request } }: PartitionExpiry): Message {
  const key = say.configKey(RENEW_KEY);
  if (lastGroupValue(model, group, RENEW_KEY, request.server) === 'true')
    return message`${key} of ${say.group(group)} is now true. Check that the renewals succeed`;

  const enableRenewal = message`if the application should renew its locks, set ${key}=true for ${say.group(group)} (${setGroupConfigCommand(group.id, RENEW_KEY, 'true')})`;
  return message`${enableRenewal}. Otherwise raise its ${say.configKey(LOCK_KEY)}. ${LOCK_LIMIT_NOTE}`;
}
