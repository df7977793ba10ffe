import { groupByFields } from '../../../base/collections.ts';
import { quotaKeysOf } from '../../../protocol/schema/quotas.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { explainThrottle, namesInQuotas } from '../../findings/wording/quota-sentences.ts';
import { errorGroups } from '../../inference/requests/triage.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { errorFinding } from './shared/error-findings.ts';
import { effectSentence } from './shared/error-impact.ts';
import { type ErrorSummary, summarize } from './shared/error-summary.ts';

/** All hosts with the same client id and principal share a quota (`ClientQuotaManager`). */
const senderOf = ({ request }: Failure) => [request.client.id, request.principal];

export const throttled: Rule = {
  code: 'throttled',
  docs: {
    title: 'Quota exceeded',
    what:
      'A client exceeded its quota. The broker then stops reading from its connection for a while (KIP-219). To the client, that looks like a slow broker. ' +
      'Where the capture shows quotas, the finding names the one that applies, or else the most similar one.',
    causes: [
      'The client sends or fetches more than its quota allows.',
      'Other clients with the same user or client id share the quota.',
      'A more specific quota that the capture does not show takes precedence.',
      'A quota plugin or a managed service sets a limit that Kafka does not list.',
    ],
    routineWhen: 'The quota is meant to limit this client.',
    action:
      'If the client needs this rate and the brokers can take it, raise its quota. Otherwise slow down the client. To list the ' +
      'quotas, run kafka-configs --describe with --entity-type clients, with --entity-type users, and with both.',
  },
  causedBy: ['change-broke-requests'],
  find: (model) => errorGroups(model, 'throttle', senderOf).map((errors) => describe(model, summarize(errors))),
};

function describe(model: Model, summary: ErrorSummary): Finding {
  const { errors, failures, failure, clients, apis, longestThrottleMillis } = summary;
  const isOneSender = groupByFields(failures, senderOf).length === 1;
  // A change that caused the throttling has a finding of its own, which names the quota.
  const isExplainedElsewhere = errors[0].cause !== undefined;
  const explanation = isOneSender && !isExplainedElsewhere ? explainThrottle(model, failure) : null;

  return errorFinding(summary, {
    about: { clientIds: namesInQuotas(explanation?.quotas ?? [], 'client-id') },
    title: message`brokers throttled ${say.clientsInBrief(clients)} for up to ${say.duration(longestThrottleMillis)}`,
    text: [
      effectSentence(summary),
      message`brokers reported the throttling in their responses to ${say.list(apis.map(say.api))}`,
      ...(explanation?.sentences ?? []),
    ],
    probableCause: explanation?.probableCause,
    action: explanation?.action ?? generalAdvice(summary),
  });
}

function generalAdvice({ clients, apis }: ErrorSummary): Message {
  const keys = literal([...new Set(apis.flatMap(quotaKeysOf))].join(' or '));
  return message`if this rate is intended and the brokers can take it, raise the quota (${keys}) for the user or id of ${say.clientsInBrief(clients)}. Otherwise slow down the client`;
}
