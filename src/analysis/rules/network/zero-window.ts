import { REQUEST_TIMEOUT_MILLIS, TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { runsOf } from '../../inference/episodes.ts';
import { longestOf } from '../../inference/network/path-faults.ts';
import * as say from '../../wording/say.ts';
import { fromAndTo, othersServed, perFault } from './shared/fault-finding.ts';

/** From this many pauses on, they are probably by design: a consumer that reads only while it polls, or a throttled producer. */
const REGULAR_PAUSES = 3;
/** Stalls that overlap by more than this count as one pause of the reading process. */
const OVERLAP_MILLIS = 1000;

export const zeroWindow: Rule = {
  code: 'zero-window',
  docs: {
    title: 'TCP zero window',
    what: 'A client or broker stopped reading from its socket for seconds, so its TCP receive window closed. The network was not at fault.',
    causes: [
      'A consumer reads from its socket only while it polls, and processing took that long.',
      'A broker throttled the client, and does not read from it meanwhile.',
      'The process was frozen, for example by a long garbage collection.',
    ],
    routineWhen: 'A consumer takes that long between polls, or a broker throttles the client.',
    action: 'Look for a long garbage collection, a paused process or slow processing on the side that stopped reading.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', 'throttled'],
  find: (model) =>
    perFault(model, ['client-window', 'server-window'], (fault, parties, fields) => {
      const { millis, presumedMillis, sender, outcome } = longestOf(fault.stalls);
      const [writer, reader] = fromAndTo(parties, sender);
      const pauses = runsOf(fault.stalls, -OVERLAP_MILLIS).length;
      const boundOfOne = outcome === 'open' ? 'for at least' : 'for';
      const bound = pauses > 1 ? message`${say.times(pauses)}, for up to` : boundOfOne;
      const time = message`${bound} ${say.duration(millis)}`;
      const isHarmful = presumedMillis >= (pauses < REGULAR_PAUSES ? TIMEOUT_MILLIS : REQUEST_TIMEOUT_MILLIS);
      return {
        title: message`${reader.short} stopped reading from ${writer.short} ${time}`,
        text: [
          message`${reader.full} stopped reading from ${writer.full} ${time}`,
          message`the reader's TCP receive window was closed (zero window), so the network was not at fault`,
          othersServed(model, fault),
        ],
        action:
          sender === 'server'
            ? message`check ${reader.full} for a paused process, a long garbage collection or slow processing between polls`
            : message`look for a long garbage collection, a stalled disk or a full request queue on ${reader.short}, and for a quota that throttles the client`,
        harm: isHarmful ? { kind: 'blocked', clients: parties.clientCount, millis } : null,
        // A broker's problem can't explain why a client stopped reading.
        ...(sender === 'server' ? { explainedBy: [] } : { subjects: [...fields.subjects, fields.server] }),
      };
    }),
};
