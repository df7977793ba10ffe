import { message } from '../../../printed/message.ts';
import { FETCH } from '../../../schema/api-keys.ts';
import { attributed } from '../../findings/coverage.ts';
import type { Rule } from '../../findings/rule.ts';
import * as see from '../../findings/see.ts';
import { Server } from '../../model/server.ts';
import { TIMEOUT_MILLIS } from '../../timings.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { waitsByCause } from './shared/outages.ts';
import { describeWaits, waitsByFault } from './shared/waits.ts';

export const answerOverdue: Rule = {
  code: 'answer-overdue',
  docs: {
    title: 'Request without a response',
    what: 'When the capture ended, clients had been waiting for a response for five seconds or more.',
    routineWhen: 'The capture of that connection ended earlier than the rest.',
    action: 'Check whether the server is frozen or overloaded. Capture for longer to see whether the response arrives.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    for (const [cause, all] of [...waitsByCause(cluster), ...waitsByFault(cluster)]) {
      const [wait, ...others] = all.filter(
        (each) => each.outcome === 'overdue' && each.millis >= TIMEOUT_MILLIS && each.origin.apiKey !== FETCH,
      );
      if (wait === undefined) continue;
      const { servers, apis, clients, longest, members } = describeWaits([wait, ...others]);
      const when = message`by the end of the capture, after ${longest}`;
      const what =
        !(cause instanceof Server) && 'paths' in cause
          ? message`${apis} of ${clients} had no response ${when}`
          : attributed(cluster, wait.origin.server, {
              blamed: message`${servers} had not answered ${apis} of ${clients} ${when}`,
              seen: message`${apis} of ${clients} had no response from ${servers} ${when}`,
            });
      yield {
        ...members,
        message: what,
        see: see.lines('all', ['--status', 'unanswered'], cause instanceof Server ? ['--server', cause.address] : []),
        explainedBy: [cause],
      };
    }
  },
};
