import { pluralize } from '../../base/text/quantities.ts';
import { FIN_BYTES, FULL_SIZE_BYTES, type StallEvidence } from '../../pipeline/tcp/connection-facts.ts';
import { clauses } from '../../wording/exchanges/words.ts';
import type { TcpStall } from '../entities/connections/connections.ts';
import { otherSide } from '../entities/connections/connections.ts';
import { isUnconfirmed } from '../inference/network/path-faults.ts';

// The words of `trace` for a stall: a time in which a TCP connection made no progress. Stalls with the same key share a step (one line).

/** Stalls are merged into one step if they lasted the same number of whole seconds, and have the same evidence. */
export function stallMergeKey({ kind, sender, outcome, millis, retransmissions, ttls, evidence }: TcpStall): unknown[] {
  const seconds = kind === 'foreign-reset' ? 0 : Math.floor(millis / 1000);
  const key: unknown[] = [kind, sender, outcome === 'recovered', seconds, ttls];
  if (evidence === null) return key;

  // One text must be true of all merged stalls, so they must agree on what `stallText` prints.
  const { delivered, repeatedSynAcks, icmpMtu, lostSegmentBytes, largestSackedSegmentBytes, arrivedRetransmissionBytes } = evidence;
  key.push(retransmissions, delivered === 'smaller-segments', repeatedSynAcks > 0, icmpMtu);
  const areSizesPrinted = lostSegmentBytes >= FULL_SIZE_BYTES;
  if (areSizesPrinted) key.push(lostSegmentBytes, largestSackedSegmentBytes, arrivedRetransmissionBytes);
  return key;
}

export function stallText(stall: TcpStall, time: string): string {
  const { kind, sender, retransmissions, evidence, ttls } = stall;
  if (kind === 'foreign-reset') {
    const reset = `the ${sender} got a reset from a firewall or proxy`;
    if (!ttls) return reset;

    const [resetTtl, usualTtl] = ttls;
    return `${reset} (TTL ${resetTtl}, not ${usualTtl})`;
  }
  if (kind === 'zero-window') return `stall: the ${otherSide(sender)} did not read for ${time} (zero window)`;
  if (kind === 'unanswered') return `the server acknowledged data, and sent none for ${time}`;

  return clauses(
    isUnconfirmed(stall)
      ? `network stall: a TCP segment of the ${sender} was lost, and the capture has no retransmission`
      : `network stall: the ${sender}'s data was not acknowledged for ${time}`,
    retransmissions > 0 && pluralize(retransmissions, 'retransmission'),
    ...(evidence === null ? [] : evidenceTexts(evidence)),
  );
}

/** Signs of an MTU problem, in which full-size segments are lost while smaller ones arrive. */
function evidenceTexts(evidence: StallEvidence): (string | false)[] {
  const { delivered, repeatedSynAcks, icmpMtu, lostSegmentBytes, largestSackedSegmentBytes, arrivedRetransmissionBytes } = evidence;
  const isFullSize = lostSegmentBytes >= FULL_SIZE_BYTES;
  const didLaterDataArrive = largestSackedSegmentBytes > FIN_BYTES;
  const didSmallerRetransmissionArrive = arrivedRetransmissionBytes > 0 && arrivedRetransmissionBytes < lostSegmentBytes;
  return [
    isFullSize && `segments of ${lostSegmentBytes} bytes were lost`,
    isFullSize && didLaterDataArrive && `a later one of ${largestSackedSegmentBytes} bytes arrived`,
    isFullSize && didSmallerRetransmissionArrive && `a retransmission of ${arrivedRetransmissionBytes} bytes arrived`,
    delivered === 'smaller-segments' && 'smaller segments passed',
    repeatedSynAcks > 0 && 'the server repeated its SYN-ACK',
    icmpMtu !== null && `ICMP reported an MTU of ${icmpMtu}`,
  ];
}
