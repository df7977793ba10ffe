import { sumOf } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import { message, plain } from '../../../contract/message.ts';
import type { SummaryRecord } from '../../../contract/records.ts';
import { captureLosses } from '../../entities/connections.ts';
import type { Finding, OwnFields, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Cluster } from '../../model/cluster.ts';

/** The diagnostics that mean that data is missing, each with a phrase for the title and a phrase for a list. */
const LOSSES = [
  ['packets-dropped', 'the capturing program dropped packets', 'packets that the capturing program dropped'],
  ['tcp-gap', 'some TCP data is missing', 'bytes that were never captured'],
  ['tcp-snaplen', 'the snapshot length cut packets short', 'bytes cut by the snapshot length'],
  ['capture-truncated', 'a file ends in the middle', 'the rest of a file that ends in the middle'],
  ['capture-corrupt', 'a file is damaged', 'packets lost by damage to the file'],
] as const;

type Gap = OwnFields & Pick<Finding, 'count'>;

export const captureIncomplete: Rule = {
  code: 'capture-incomplete',
  docs: {
    title: 'Incomplete capture',
    what:
      'Packets are missing, connections are encrypted, nothing is Kafka, or a limit of kafka-dissect was reached. ' +
      'Other findings may be missing for that reason.',
    routineWhen: 'What is missing does not concern your question.',
    action: 'Capture again with -s 0 and a larger buffer (-B), give the TLS secrets with --keylog, or narrow the question with filters.',
  },
  *find(cluster) {
    const { record, start, end } = cluster.capture;
    if (record === null) return;
    const missing = missingPackets(cluster);
    // A file that is damaged at its beginning has no packets. The finding about the damage already explains that.
    const unread = record.connections.kafka > 0 || (record.packets === 0 && missing !== null) ? null : nothingRead(record);
    for (const gap of [missing, limitReached(cluster), unread]) {
      if (gap === null) continue;
      const harm = { kind: 'unseen', count: gap.count } as const;
      yield { first: start, last: end, about: {}, evidence: { view: 'summary', rows: 'capture' }, harm, ...gap };
    }
  },
};

function missingPackets(cluster: Cluster): Gap | null {
  const lost = captureLosses(cluster);
  const found = LOSSES.flatMap(([code, title, what]) => (lost[code] === undefined ? [] : { ...lost[code], title, what }));
  if (found[0] === undefined) return null;
  const parts = found.map(({ bytes, what }) => message`${what}${bytes === 0 ? '' : message` (${plain(bytesText(bytes))})`}`);
  return {
    title: message`the capture is incomplete: ${found[0].title}`,
    text: [
      message`the capture is incomplete, so findings may be missing`,
      message`it lacks ${say.listed(parts.slice(0, 3))}`,
      parts.length > 3 && message`it also lacks ${say.listed(parts.slice(3))}`,
    ],
    count: sumOf(found, ({ count }) => count),
  };
}

function limitReached(cluster: Cluster): Gap | null {
  const limited = captureLosses(cluster)['answer-limited'];
  const dropped = [...cluster.limits.dropped].map(([what, count]) => plain(`${count} ${what}`));
  if (dropped.length === 0 && limited === undefined) return null;
  return {
    title: message`the capture exceeds a limit of the analysis`,
    text: [
      message`a limit was reached, so findings may be missing`,
      message`the analysis dropped ${dropped.length > 0 ? say.listed(dropped) : 'some connections'}`,
    ],
    count: limited?.count ?? 1,
  };
}

function nothingRead({ packets, connections: { tls } }: SummaryRecord): Gap {
  const why =
    tls > 0
      ? message`the capture has ${say.counted(tls, 'TLS connection')}, and no secrets that decrypt any Kafka (--keylog)`
      : message`the capture has no ${packets === 0 ? 'packets' : 'Kafka connection'}`;
  return {
    title: tls > 0 ? message`no Kafka request could be read in ${say.counted(tls, 'TLS connection')}` : why,
    text: [message`no Kafka request could be read`, why],
    count: 1,
    harm: null,
  };
}
