import { maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { describeErrors, reportableErrorsOf } from './shared/triage.ts';

export const throttled: Rule = {
  code: 'throttled',
  docs: {
    what: 'A client exceeded its quota. The broker then ignores its connection for a while (KIP-219), which looks like a slow broker to the client.',
    routineWhen: 'The quota is meant to hold this client back.',
    action:
      'List the quotas with kafka-configs --describe three times: with --entity-type clients, with --entity-type users, ' +
      'and with both, for the quotas of a user with a client id.',
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    for (const group of reportableErrorsOf(cluster, 'throttle', ({ origin }) => [origin.client.id, origin.principal])) {
      const { clients, apis, often, members } = describeErrors(cluster, group);
      const longest = say.duration(maxOf(group, ({ failure }) => failure.longestThrottleMillis));
      yield { ...members, message: message`A quota throttled ${clients} ${often}, for up to ${longest} after ${apis}` };
    }
  },
};
