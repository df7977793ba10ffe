// The exceptions to the laws of laws.ts, each with its reason.

import { WAIT_PACKETS } from '../../../src/limits.ts';
import { elapsed } from '../../../src/request/instants.ts';
import type { Reported } from './recording.ts';

/** Enough for a response or a close, with the acknowledgments before it. */
const PACKETS_UNTIL_REPLY = 4;

/** Whether a snapshot may lack a problem, because the pipeline has not passed on its evidence yet. */
export function isNotYetRead({ row, linked }: Reported, cut: number): boolean {
  // The first segments of a connection without a handshake are buffered, since earlier ones may follow. The recordings have few connections.
  if (row.code === 'capture-incomplete') return cut <= 2 * WAIT_PACKETS;

  // A follower must be slow for 10 s. The Fetch that completes them is read only with its response, up to half a second later.
  if (row.code === 'follower-slow') return elapsed(linked.finding.first, linked.finding.last) < 11_000;

  const isInLastPackets = row.packet !== null && cut - row.packet <= PACKETS_UNTIL_REPLY;
  // A request is read with its response or the end of its connection, and so is a TLS alert.
  return isInLastPackets && ['secrets-readable', 'message-malformed', 'tls-refused'].includes(row.code);
}

/** Whether a finding of a longer capture rightly takes the place of a problem. */
export function isSuperseded(earlier: Reported, successor: Reported): boolean {
  const { row: problem } = earlier;
  const { row: later } = successor;
  const isSameServer = later.server === problem.server;
  switch (problem.code) {
    // The wait has ended: the response came, or the client closed the connection.
    case 'answer-overdue':
      return (later.code === 'answers-slow' || later.code === 'given-up') && haveCommonRequest(earlier, successor);

    // The broker responded after the client had closed the connection. That is still a problem.
    case 'given-up':
      return later.code === 'answers-slow' && later.severity === 'problem' && haveCommonRequest(earlier, successor);

    // The server accepts connections now, so it was starting. Until then, that looks like a wrong address or a broker that stays down.
    case 'connection-refused':
      return isSameServer && later.code === problem.code && /accepted (earlier and )?later connections/.test(later.text);

    // The topic was created again, and one problem reports both steps.
    case 'records-deleted':
      return later.code === 'topic-replaced' && later.severity === 'problem' && later.resourceName === problem.resourceName;

    // The third pause shows a consumer that reads only while it polls. A single pause looks like a frozen process.
    case 'zero-window':
      return isSameServer && later.code === problem.code && /stopped reading .* \d+ times/.test(later.text);

    default:
      return false;
  }
}

function haveCommonRequest(one: Reported, other: Reported): boolean {
  const otherPackets = requestPackets(other);
  return requestPackets(one).some((packet) => otherPackets.includes(packet));
}

/** The packet in which each counted request begins. Its number is the same at every cut. */
function requestPackets({ linked }: Reported): number[] {
  return linked.finding.evidence?.counted?.map(({ sentAt }) => sentAt.number) ?? [];
}
