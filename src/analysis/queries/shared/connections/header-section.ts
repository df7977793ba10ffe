import { groupBy, unique } from '../../../../base/collections.ts';
import { millisText } from '../../../../base/text/quantities.ts';
import type { HeaderMembers, ReplyTime } from '../../../../contract/path-row.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { wereSimilarConnectionsDropped } from '../../../entities/connections/connection-counts.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { bytesOf } from '../../../inference/connections/header-only.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { hostsCell, sizeCell } from '../tables/cells.ts';
import type { SectionStyle } from '../tables/section-style.ts';
import { table } from '../tables/table.ts';
import { chosenHeaderOnly, headerFields } from './header-facts.ts';

const REPLY_LEGEND = literal("a low median doesn't show that a broker is fast: pipelined requests take longer than shown");
const BACK_TO_BACK_LEGEND = literal(
  '"Back to back": the median on connections whose next request follows each reply at once. For consumers, that includes the wait for new records',
);
const SILENT_LEGEND = literal(
  '"Silent": the server sent no data to any captured client while requests waited. A JoinGroup or a long poll can look the same',
);

/** A row for each server whose traffic can't be read, with what the TCP headers of its connections show. */
export function headerSection(
  scope: Scope,
  style: Pick<SectionStyle, 'maxRows' | 'clock'>,
  candidates: readonly CapturedConnection[] = tcpConnections(scope.model),
): Section {
  const unreadable = chosenHeaderOnly(scope, candidates);
  const byServer = groupBy(unreadable, ({ server }) => server.address);
  const rows = Array.from(byServer, ([address, connections]) => {
    const statistics = headerFields(scope, connections);
    return { address, connections, bytes: bytesOf(connections), ...statistics };
  });
  rows.sort((one, other) => other.silences - one.silences || other.bytes - one.bytes);

  const hasOneHost = unique(unreadable, ({ host }) => host).length === 1;
  const notes = [hasOneHost && message`client ${hostsCell(unreadable)}`, ...coverageNotes(scope, unreadable)];

  return table(
    { style },
    'Servers, from TCP headers alone',
    rows,
    [
      { heading: 'server', of: ({ address }) => say.endpoint(address) },
      !hasOneHost && { heading: 'clients', of: ({ connections }) => hostsCell(connections), omitIfNarrow: true },
      {
        // Old connections were already open when the capture began. New ones opened during the capture.
        heading: 'connections',
        of: (row) => say.atLeastIf(row.isLowerBound, message`${say.number(row.oldConnections)} old, ${say.number(row.newConnections)} new`),
      },
      { heading: 'bytes', of: ({ bytes }) => sizeCell(bytes), isNumber: true },
      { heading: 'median reply', of: ({ replyTime }) => replyCell(replyTime), isNumber: true },
      { heading: 'back to back', of: ({ backToBack }) => replyCell(backToBack), isNumber: true },
      { heading: 'silent', of: (row) => silenceCell(row, style.clock) },
    ],
    {
      note: rows.length > 0 ? say.joined('; ', ...notes) : undefined,
      toneOf: ({ silences }) => (silences > 0 ? 'notable' : undefined),
      footnotes: [
        rows.some((row) => row.replyTime || row.backToBack) && REPLY_LEGEND,
        rows.some((row) => row.backToBack) && BACK_TO_BACK_LEGEND,
        rows.some((row) => row.silences > 0) && SILENT_LEGEND,
      ],
    },
  );
}

/** What the numbers of the table include, and what they leave out. */
function coverageNotes({ model, filter }: Scope, connections: readonly CapturedConnection[]): Sentences {
  const readableCount = model.capture.record?.connections.kafka ?? 0;
  const isFilterPartlyIgnored = filter !== null && !filter.isNetworkOnly;
  return [
    readableCount > 0 && literal('only the connections without a readable request'),
    isFilterPartlyIgnored && literal('filtered only by address and time'),
    connections.some(wereSimilarConnectionsDropped) && literal('bytes and times leave out the connections that were dropped at a limit'),
    filter?.window && literal('connections are new if they opened in the capture, and bytes cover all of it'),
  ];
}

function replyCell(time: ReplyTime | null): Message | null {
  return time && message`${literal(millisText(time.medianMs))} (${say.number(time.connections)} conn.)`;
}

function silenceCell({ silences, longestSilenceMs, longestSilenceTime }: HeaderMembers, clock: SectionStyle['clock']): Message | null {
  if (longestSilenceMs === null) return null;
  const duration = say.duration(longestSilenceMs);
  const time = literal(clock(longestSilenceTime));
  return message`${say.times(silences)}, ${silences > 1 ? 'up to' : 'for'} ${duration} (at ${time})`;
}
