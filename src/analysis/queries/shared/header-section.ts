import { groupBy, unique } from '../../../base/collections.ts';
import { millisText } from '../../../base/text/quantities.ts';
import type { HeaderMembers, ReplyTime } from '../../../contract/path-row.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { hasDroppedPeers } from '../../entities/connection-counts.ts';
import { type Connection, tcpConnections } from '../../entities/connections.ts';
import { bytesOf } from '../../inference/connections/header-only.ts';
import type { Scope } from '../../scope/scope.ts';
import * as say from '../../wording/say.ts';
import { chosenHeaderOnly, headerMembers } from '../header-facts.ts';
import type { SectionStyle } from './scope-facts.ts';
import { hostsCell, size, table } from './table.ts';

const REPLY_LEGEND = literal("a low median doesn't show that a broker is fast: pipelined requests take longer than shown");
const BACK_TO_BACK_LEGEND = literal(
  '"Back to back": the median on connections whose next request follows each reply at once. For consumers, that includes the wait for new records',
);
const SILENT_LEGEND = literal(
  '"Silent": the server sent no data to any captured client while requests waited. A JoinGroup or a long poll can look the same',
);

/** For each server whose traffic can't be read, what the TCP headers of all its connections show, or of these. */
export function headerSection(
  scope: Scope,
  style: Pick<SectionStyle, 'maxRows' | 'clock'>,
  among: readonly Connection[] = tcpConnections(scope.model),
): Section {
  const { model, filter } = scope;
  const chosen = chosenHeaderOnly(scope, among);
  const rows = Array.from(
    groupBy(chosen, ({ server }) => server.address),
    ([address, all]) => ({ address, all, bytes: bytesOf(all), ...headerMembers(scope, all) }),
  ).sort((one, other) => other.silences - one.silences || other.bytes - one.bytes);
  const hasOneHost = unique(chosen, ({ host }) => host).length === 1;
  const notes = [
    hasOneHost && message`client ${hostsCell(chosen)}`,
    Boolean(model.capture.record?.connections.kafka) && literal('only the connections without a readable request'),
    filter?.isNetworkOnly === false && literal('filtered only by address and time'),
    chosen.some(hasDroppedPeers) && literal('bytes and times leave out the connections that were dropped at a limit'),
    filter?.window && literal('connections are new if they opened in the capture, and bytes cover all of it'),
  ];
  return table(
    { style },
    'Servers, from TCP headers alone',
    rows,
    [
      { heading: 'server', of: ({ address }) => say.endpoint(address) },
      !hasOneHost && { heading: 'clients', of: ({ all }) => hostsCell(all), isExtra: true },
      {
        heading: 'connections',
        of: (row) => say.atLeastIf(row.isLowerBound, message`${say.number(row.oldConnections)} old, ${say.number(row.newConnections)} new`),
      },
      { heading: 'bytes', of: ({ bytes }) => size(bytes), isNumber: true },
      { heading: 'median reply', of: ({ replyTime }) => replyCell(replyTime), isNumber: true },
      { heading: 'back to back', of: ({ backToBack }) => replyCell(backToBack), isNumber: true },
      { heading: 'silent', of: (row) => silenceCell(row, style.clock) },
    ],
    {
      note: rows.length > 0 ? say.joined('; ', ...notes) : undefined,
      toneOf: ({ silences }) => (silences > 0 ? 'notable' : undefined),
      facts: [
        rows.some((row) => row.replyTime ?? row.backToBack) && REPLY_LEGEND,
        rows.some((row) => row.backToBack) && BACK_TO_BACK_LEGEND,
        rows.some((row) => row.silences > 0) && SILENT_LEGEND,
      ],
    },
  );
}

function replyCell(time: ReplyTime | null): Message | null {
  return time && message`${literal(millisText(time.medianMs))} (${say.number(time.connections)} conn.)`;
}

function silenceCell({ silences, longestSilenceMs, longestSilenceTime }: HeaderMembers, clock: SectionStyle['clock']): Message | null {
  if (longestSilenceMs === null) return null;
  return message`${say.times(silences)}, ${silences > 1 ? 'up to' : 'for'} ${say.duration(longestSilenceMs)} (at ${literal(clock(longestSilenceTime))})`;
}
