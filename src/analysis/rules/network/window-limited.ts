import { maxOf, sumOf } from '../../../printed/grouped.ts';
import { message, plain } from '../../../printed/message.ts';
import { bytesText } from '../../../text/quantities.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { faultsOf } from './shared/path-faults.ts';
import { describeFault, slowestProduce } from './shared/path-words.ts';

export const windowLimited: Rule = {
  code: 'window-limited',
  docs: {
    what:
      'A sender had the same few bytes in flight in each round trip, and then waited for ACKs: a socket buffer held its throughput. ' +
      "Only a capture with the connection's handshake shows whose.",
    routineWhen: 'That throughput is enough.',
    action:
      'Raise the buffers to bandwidth times round trip: send.buffer.bytes and receive.buffer.bytes in Java clients, ' +
      'socket.send.buffer.bytes and socket.receive.buffer.bytes in brokers and librdkafka, and replica.socket.receive.buffer.bytes in ' +
      'a broker that fetches as a follower. Linux caps them at net.core.wmem_max and rmem_max.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'window')) {
      const { clients, servers, members } = describeFault(cluster, fault);
      const total = (name: 'amount' | 'millis' | 'events' | 'confirmed') => sumOf(fault.episodes, (episode) => episode[name]);
      const isUpload = fault.episodes[0]?.sender === 'client';
      const [from, to] = isUpload ? [clients, servers] : [servers, clients];
      const rttMillis = maxOf(fault.paths, (path) => path.rttMillis ?? 0);
      const flight = plain(bytesText(Math.round(total('amount') / total('events'))));
      const rate = plain(bytesText(Math.round((1000 * total('amount')) / total('millis'))));
      const limit =
        total('confirmed') > total('events') / 2
          ? message`The ${isUpload ? 'server' : 'client'}'s receive buffer`
          : message`A socket buffer or the congestion window`;
      const why = message`only ${flight} from ${from} to ${to} were in flight per round trip of ${say.duration(rttMillis)}`;
      yield {
        ...members,
        message: say.joined(
          '; ',
          message`${limit} limited throughput to ${rate}/s per connection: ${why}`,
          isUpload && slowestProduce(cluster, fault, 2 * rttMillis),
        ),
        // A sender that is seldom held has throughput to spare.
        subjects: total('millis') >= fault.millis / 4 ? members.subjects : [],
      };
    }
  },
};
