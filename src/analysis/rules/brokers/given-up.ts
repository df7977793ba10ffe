import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { Server } from '../../model/server.ts';
import { TIMEOUT_MILLIS } from '../../timings.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { waitsByCause } from './shared/outages.ts';
import { describeWaits, waitsByFault } from './shared/waits.ts';

export const givenUp: Rule = {
  code: 'given-up',
  docs: {
    title: 'Request timed out at the client',
    what: 'Clients closed their connections after waiting five seconds or more for a response.',
    routineWhen: 'The client was shutting down.',
    action:
      "Check the server's load and its followers. The server may have carried out the request even though the client saw no response.",
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', ...networkCauses],
  *find(cluster) {
    for (const [cause, all] of [...waitsByCause(cluster), ...waitsByFault(cluster)]) {
      const [wait, ...others] = all.filter((each) => each.outcome === 'given-up' && each.millis >= TIMEOUT_MILLIS);
      if (wait === undefined) continue;
      const { servers, apis, clients, longest, members } = describeWaits([wait, ...others]);
      yield {
        ...members,
        message: message`${clients} gave up waiting for ${apis} from ${servers} after ${longest}, ${say.times(members.count)}`,
        see: see.lines('all', ['--status', 'unanswered'], cause instanceof Server ? ['--server', cause.address] : []),
        explainedBy: [cause],
      };
    }
  },
};
