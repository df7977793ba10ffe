import { sumOf } from '../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../printed/message.ts';
import { bytesText } from '../../../text/quantities.ts';
import { captureLosses } from '../../entities/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

const losses = [
  ['packets-dropped', 'packets that the capturing program dropped'],
  ['tcp-gap', 'bytes that were never captured'],
  ['tcp-snaplen', 'bytes cut by the snapshot length'],
  ['capture-truncated', 'a file that ends in the middle'],
  ['capture-corrupt', 'damage to the file'],
] as const;

export const captureIncomplete: Rule = {
  code: 'capture-incomplete',
  docs: {
    what: 'Packets are missing, connections are encrypted, nothing is Kafka, or a limit of kafka-dissect was reached. Other findings may be missing for that.',
    routineWhen: 'What is missing does not concern your question.',
    action: 'Capture again with -s 0 and a larger buffer (-B), give the TLS secrets with --keylog, or narrow the question with filters.',
  },
  *find(cluster) {
    const { capture, limits } = cluster;
    const { record, start, end } = capture;
    if (record === null) return;
    const unseen = (sentence: Message, count: number): Finding => ({
      message: sentence,
      count,
      first: start,
      last: end,
      see: ['summary', '--rows', 'capture'],
      harm: { kind: 'unseen', count },
    });
    const { packets, connections } = record;
    const lost = captureLosses(cluster);
    const found = losses.flatMap(([code, what]) => (lost[code] === undefined ? [] : { ...lost[code], what }));
    if (found.length > 0) {
      const parts = found.map(({ bytes, what }) => message`${what}${bytes === 0 ? '' : message` (${plain(bytesText(bytes))})`}`);
      yield unseen(
        message`The capture is incomplete, so findings may be missing: ${say.listed(parts)}`,
        sumOf(found, ({ count }) => count),
      );
    }
    const dropped = [...limits.dropped].map(([what, count]) => plain(`${count} ${what}`));
    if (dropped.length > 0 || lost['answer-limited'] !== undefined)
      yield unseen(
        message`A limit was reached, so findings may be missing: ${dropped.length > 0 ? say.listed(dropped) : 'some connections'} were dropped`,
        lost['answer-limited']?.count ?? 1,
      );
    if (connections.kafka > 0 || (packets === 0 && found.length > 0)) return;
    const why =
      connections.tls > 0
        ? message`the capture has ${say.counted(connections.tls, 'TLS connection')}, and no secrets that decrypt any Kafka (--keylog)`
        : message`the capture has no ${packets === 0 ? 'packets' : 'Kafka connection'}`;
    yield { ...unseen(message`No Kafka request could be read: ${why}`, 1), harm: null };
  },
};
