import { REQUEST_TIMEOUT_MILLIS, TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { TcpStall } from '../../entities/connections/connections.ts';
import type { Finding, PartialFinding, Rule } from '../../findings/rule.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import { longestOf } from '../../inference/network/stall-cases.ts';
import { splitAtGaps } from '../../inference/statistics/episodes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { perFault } from '../../wording/network/fault-finding.ts';
import { fromAndTo, type Parties } from '../../wording/network/fault-parties.ts';
import { othersServed } from '../../wording/network/fault-sentences.ts';

// A stall is a period in which the receive window of one connection was closed. A pause is a period in which the receiving process did not
// read, which can stall several of its connections at once.

/** From this many pauses on, they are probably by design: a consumer that reads only while it polls, or a throttled producer. */
const MIN_INTENDED_PAUSES = 3;
/** Stalls belong to one pause if they overlap by at least a second. An overlap is a negative gap. */
const MAX_GAP_MILLIS = -1000;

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
    routineWhen:
      'The pauses recur and stay below 30 s, as when a consumer takes that long between polls, or a broker throttles the client.',
    action: 'Look for a long garbage collection, a paused process or slow processing on the side that stopped reading.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', 'throttled'],
  find: findZeroWindows,
};

function findZeroWindows(model: Model): Finding[] {
  return perFault(model, ['client-window', 'server-window'], (fault, parties, defaultFields) => {
    const { client, server } = parties.names;
    const description = findingOf(model, fault, parties);
    if (fault.kind === 'client-window') {
      const action = message`check ${client.full} for a paused process, a long garbage collection or slow processing between polls`;
      // A broker's problem can't explain why a client stopped reading.
      return { ...description, action, explainedBy: [] };
    }

    const action = message`look for a long garbage collection, a stalled disk or a full request queue on ${server.short}, and for a quota that throttles the client`;
    // With the server as a subject, a finding about that broker can become the cause of this one.
    return { ...description, action, subjects: [...defaultFields.subjects, defaultFields.server] };
  });
}

function findingOf(model: Model, fault: PathFault, parties: Parties): PartialFinding {
  const longestStall = longestOf(fault.stalls);
  const pauseCount = countPauses(fault.stalls);
  const seemsIntended = pauseCount >= MIN_INTENDED_PAUSES;
  // The limit for intended pauses is the default request timeout. For others, it is the shortest timeout that clients commonly use.
  const harmfulMillis = seemsIntended ? REQUEST_TIMEOUT_MILLIS : TIMEOUT_MILLIS;
  const isHarmful = longestStall.maxPossibleMillis >= harmfulMillis;

  const [writer, reader] = fromAndTo(parties, longestStall.sender);
  const howLong = durationPhrase(longestStall, pauseCount);
  return {
    title: message`${reader.short} stopped reading from ${writer.short} ${howLong}`,
    text: [
      message`${reader.full} stopped reading from ${writer.full} ${howLong}`,
      message`the reader's TCP receive window was closed (zero window), so the network was not at fault`,
      othersServed(model, fault),
    ],
    harm: isHarmful ? { kind: 'blocked', clients: parties.clientCount, millis: longestStall.millis } : null,
  };
}

/** Stalls from 0 to 6 s and from 2 to 7 s are one pause. A further stall from 7 to 12 s is a second pause. */
function countPauses(stalls: readonly TcpStall[]): number {
  return splitAtGaps(stalls, MAX_GAP_MILLIS).length;
}

function durationPhrase(longestStall: TcpStall, pauseCount: number): Message {
  const duration = say.duration(longestStall.millis);
  if (pauseCount > 1) return message`${say.times(pauseCount)}, for up to ${duration}`;
  return longestStall.outcome === 'open' ? message`for at least ${duration}` : message`for ${duration}`;
}
