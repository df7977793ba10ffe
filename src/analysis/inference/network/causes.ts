import type { Episode } from '../../../pipeline/tcp/connection-facts.ts';
import { lossCountsOf, nagleCountsOf, windowCountsOf } from './episode-counts.ts';
import { LOSS_SIGNS, NAGLE_SIGNS, WINDOW_SIGNS } from './episode-signs.ts';
import type { NetworkPath } from './paths.ts';
import { CAUSES, type NetworkCause, type Sign } from './sign.ts';
import type { StallCase } from './stall-cases.ts';
import { STALL_SIGNS } from './stall-signs.ts';

// Decides what caused a TCP stall (a wait of seconds for an ACK) or an episode (a series of short delays). pipeline/tcp/ only records
// observations and names no cause.
//
// A sign is an observation that supports some causes or rules them out, and SIGNS is the table of all signs. A cause is named only if a
// sign supports it and no sign rules it out. path-faults.ts groups stalls and episodes into faults, and consults this table for each.
//
// A packet that is absent proves nothing, since the capture may have missed it. Data counts as lost only if an endpoint reacts,
// for example with a retransmission or a SACK. Sequence numbers reveal what the capture lacks: a FIN that acknowledges one byte more than
// was seen answers a FIN that was not captured. Under TLS, the first alert shows which side closed.
//
// A new sign needs a case in test/analysis/rules/network/causes.slow.test.ts.

export const SIGNS = { ...STALL_SIGNS, ...LOSS_SIGNS, ...NAGLE_SIGNS, ...WINDOW_SIGNS };

export type SignName = keyof typeof SIGNS;

export interface NetworkVerdict {
  readonly signs: readonly SignName[];
  /** Empty if no sign supports a cause, or if all supported causes are ruled out. */
  readonly causes: readonly NetworkCause[];
}

export function judgeStalls(stalls: StallCase): NetworkVerdict {
  return verdictOf(presentSigns(STALL_SIGNS, stalls));
}

export function judgeEpisode(episode: Episode, path: NetworkPath): NetworkVerdict {
  switch (episode.kind) {
    case 'loss':
      return verdictOf(presentSigns(LOSS_SIGNS, { ...lossCountsOf(episode), path }));
    case 'nagle':
      return verdictOf(presentSigns(NAGLE_SIGNS, nagleCountsOf(episode)));
    case 'window':
      return verdictOf(presentSigns(WINDOW_SIGNS, windowCountsOf(episode)));
  }
}

function presentSigns<Name extends SignName, Evidence>(signs: Record<Name, Sign<Evidence>>, evidence: Evidence): Name[] {
  return (Object.keys(signs) as Name[]).filter((name) => signs[name].isPresent(evidence));
}

/** The causes that one of the signs supports and none rules out. */
export function verdictOf(names: readonly SignName[]): NetworkVerdict {
  const signs = names.map((name): Omit<Sign<unknown>, 'isPresent'> => SIGNS[name]);
  const isSupported = (cause: NetworkCause) => signs.some(({ supports }) => supports?.includes(cause));
  const isRuledOut = (cause: NetworkCause) => signs.some(({ rulesOut }) => rulesOut?.includes(cause));
  return { signs: names, causes: CAUSES.filter((cause) => isSupported(cause) && !isRuledOut(cause)) };
}
