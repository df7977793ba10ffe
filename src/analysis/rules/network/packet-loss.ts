import { maxOf, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { STALL_MILLIS } from '../../../tcp/connection-facts.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { MIN_RTO_MILLIS } from '../../timings.ts';
import { faultsOf } from './shared/path-faults.ts';
import { describeFault, otherHosts, servedMeanwhile, slowestProduce } from './shared/path-words.ts';
import { bothWays } from './shared/paths.ts';

/** From this share on, loss shows in the p99 of requests. */
const HARMFUL_LOSS = 0.01;

export const packetLoss: Rule = {
  code: 'packet-loss',
  docs: {
    what:
      'The network lost TCP segments: they were retransmitted, and the receiver needed them. One capture point sees only a part of ' +
      'the loss.',
    routineWhen: 'It stays below 1 %, or every repair is quick, as on a link that a bulk transfer fills.',
    action: 'Compare the paths: what the lossy ones share is the suspect. Check its error and drop counters, and its bandwidth limits.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'loss')) {
      const { clients, servers, blocked, members } = describeFault(cluster, fault);
      const { episodes, millis } = fault;
      const lost = sumOf(episodes, ({ amount }) => amount);
      const share = Math.min(1, lost / sumOf(episodes, ({ chances }) => chances));
      const longest = maxOf(episodes, ({ longestMillis }) => longestMillis);
      const produce = slowestProduce(cluster, fault, Math.min(longest, MIN_RTO_MILLIS));
      const sound = servedMeanwhile(cluster, fault, millis).filter((path) => bothWays(path, 'lost') === 0);
      const what = message`at least ${Math.floor(share * 1000) / 10} % of the packets between ${servers} and ${clients}`;
      const isHarmful = share >= HARMFUL_LOSS && longest >= MIN_RTO_MILLIS;
      yield {
        ...members,
        message: say.joined(
          '; ',
          message`The network lost ${what} for ${say.duration(millis)}`,
          produce,
          (produce === null || longest >= STALL_MILLIS) && message`retransmissions delayed data by up to ${say.duration(longest)}`,
          sound.length > 0 && message`${otherHosts(sound)} lost none`,
        ),
        count: lost,
        harm: isHarmful ? { ...blocked, millis: sumOf(episodes, (episode) => episode.millis) / blocked.clients } : null,
        // Slight loss explains nobody's lag.
        subjects: share >= HARMFUL_LOSS ? members.subjects : [fault],
      };
    }
  },
};
