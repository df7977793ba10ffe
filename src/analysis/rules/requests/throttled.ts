import { message } from '../../../contract/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { explainThrottle, namesInQuotas } from '../../findings/wording/quota-sentences.ts';
import { errorGroups } from '../../inference/requests/triage.ts';
import { effectSentence, errorFinding, summarize } from './shared/error-findings.ts';

export const throttled: Rule = {
  code: 'throttled',
  docs: {
    title: 'Quota exceeded',
    what:
      'A client exceeded its quota. The broker then stops reading from its connection for a while (KIP-219). To the client, that looks like a slow broker. ' +
      'Where the capture shows quotas, the finding names the one that applies, or else the nearest one.',
    routineWhen: 'The quota is meant to limit this client.',
    action:
      'List the quotas with kafka-configs --describe, once with --entity-type clients and once with --entity-type users. ' +
      'Run it a third time with both options, for the quotas of a user with a client id.',
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    // All hosts with the same client id and principal share a quota (`ClientQuotaManager`).
    for (const errors of errorGroups(cluster, 'throttle', ({ origin }) => [origin.client.id, origin.principal])) {
      const summary = summarize(errors);
      const { clients, apis, longestThrottleMillis } = summary;
      const finding = errorFinding(summary);
      const { failure } = summary;
      const isOneSender = errors.every(
        ({ failure: { origin } }) => origin.client.id === failure.origin.client.id && origin.principal === failure.origin.principal,
      );
      // A change that caused the throttling has a finding of its own, which names the quota.
      const { sentences = [], quotas = [] } = isOneSender && errors[0].cause === undefined ? explainThrottle(cluster, failure) : {};
      yield {
        ...finding,
        about: { ...finding.about, clientIds: namesInQuotas(quotas, 'client-id') },
        title: message`brokers throttled ${say.clientsInBrief(clients)} for up to ${say.duration(longestThrottleMillis)}`,
        text: [effectSentence(summary), message`the throttle time was in responses to ${say.listed(apis.map(say.api))}`, ...sentences],
      };
    }
  },
};
