import { maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { REQUEST_TIMEOUT_MILLIS, TIMEOUT_MILLIS } from '../../timings.ts';
import { faultsOf, runsOf } from './shared/path-faults.ts';
import { describeFault, othersServed } from './shared/path-words.ts';

/** So many pauses are a rhythm: a consumer that reads only while it polls, or a producer that is throttled. */
const RHYTHM_PAUSES = 3;

export const zeroWindow: Rule = {
  code: 'zero-window',
  docs: {
    what:
      'A client or broker stopped reading from its socket for seconds, so that its TCP receive window closed. The network was not at ' +
      'fault.',
    routineWhen: 'A consumer takes that long between polls, or a broker throttles the client.',
    action: 'Look for a long garbage collection, a paused process or slow processing on the side that stopped reading.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', 'throttled'],
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'client-window', 'server-window')) {
      const { clients, servers, blocked, members } = describeFault(cluster, fault);
      const isClient = fault.kind === 'client-window';
      const [reader, writer] = isClient ? [clients, servers] : [servers, clients];
      const millis = maxOf(fault.stalls, (stall) => stall.millis);
      const pauses = runsOf(fault.stalls, -TIMEOUT_MILLIS / 5).length;
      const time = message`${pauses > 1 ? message`${say.times(pauses)}, for up to` : 'for'} ${say.duration(millis)}`;
      yield {
        ...members,
        message: say.joined(
          '; ',
          message`${reader} stopped reading from ${writer} ${time}: its TCP receive window was closed`,
          othersServed(cluster, fault),
        ),
        harm: millis >= (pauses < RHYTHM_PAUSES ? TIMEOUT_MILLIS : REQUEST_TIMEOUT_MILLIS) ? { ...blocked, millis } : null,
        // No broker makes a client stop reading.
        ...(isClient ? { explainedBy: [] } : { subjects: [...members.subjects, members.server] }),
      };
    }
  },
};
