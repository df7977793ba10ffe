import { maxOf, sumOf } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import { type Message, message, plain } from '../../../contract/message.ts';
import type { Side } from '../../../pipeline/tcp/connection-facts.ts';
import { otherSide } from '../../entities/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Cause } from '../../inference/network/causes.ts';
import { faultsOf, type PathFault } from '../../inference/network/path-faults.ts';
import type { Cluster } from '../../model/cluster.ts';
import { alternatives, faultFields, fromAndTo, type Parties, partiesOf, slowestProduce } from './shared/fault-finding.ts';

export const windowLimited: Rule = {
  code: 'window-limited',
  docs: {
    title: 'Throughput limited by a socket buffer',
    what:
      'A sender had the same few bytes in flight in each round trip, and then waited for ACKs. ' +
      'A socket buffer or the congestion window limited its throughput. ' +
      "Only a capture with the connection's handshake shows whether that was the receive buffer.",
    routineWhen: 'That throughput is enough.',
    action:
      'Raise the buffers to the bandwidth times the round trip. In Java clients they are send.buffer.bytes and receive.buffer.bytes. ' +
      'In brokers and librdkafka they are socket.send.buffer.bytes and socket.receive.buffer.bytes. ' +
      'A broker that fetches as a follower uses replica.socket.receive.buffer.bytes. ' +
      'Linux caps them at net.core.wmem_max and net.core.rmem_max.',
  },
  *find(cluster) {
    for (const fault of faultsOf(cluster, 'window')) {
      const parties = partiesOf(cluster, fault);
      const fields = faultFields(cluster, fault, parties);
      yield {
        ...fields,
        ...describe(cluster, fault, parties),
        // A sender that is seldom limited has spare throughput, so the limit explains no other finding.
        subjects: total(fault, 'millis') >= fault.millis / 4 ? fields.subjects : [],
      };
    }
  },
};

function total({ episodes }: PathFault, name: 'amount' | 'millis' | 'events' | 'confirmed' | 'contradicted'): number {
  return sumOf(episodes, (episode) => episode[name]);
}

function describe(cluster: Cluster, fault: PathFault, parties: Parties): Pick<Finding, 'title' | 'text'> {
  const sender = fault.episodes[0]?.sender ?? 'client';
  const [from, to] = fromAndTo(parties, sender);
  const rttMillis = maxOf(fault.paths, (path) => path.rttMillis ?? 0);
  const flight = plain(bytesText(Math.round(total(fault, 'amount') / total(fault, 'events'))));
  const rate = plain(`${bytesText(Math.round((1000 * total(fault, 'amount')) / total(fault, 'millis')))}/s`);
  const produce = sender === 'client' && slowestProduce(cluster, fault, 2 * rttMillis);
  const isScaleKnown = total(fault, 'confirmed') + total(fault, 'contradicted') > 0;
  return {
    title: message`throughput from ${from.short} to ${to.short} was limited to ${rate} per connection`,
    text: [
      message`only ${flight} from ${from.full} to ${to.full} were in flight per round trip of ${say.duration(rttMillis)}`,
      say.joined(', and ', message`while so limited, each connection reached ${rate}`, produce),
      causeSentence(fault.causes, sender),
      !isScaleKnown && message`the capture cannot tell which, because it lacks the window scale from the handshake`,
    ],
  };
}

function causeSentence(causes: readonly Cause[], sender: Side): Message {
  const words: Partial<Record<Cause, Message>> = {
    'receive-buffer': message`the ${otherSide(sender)}'s receive buffer`,
    'send-buffer': message`the ${sender}'s send buffer`,
    'congestion-window': message`the congestion window`,
  };
  const named = alternatives(causes.flatMap((cause) => (words[cause] ? [words[cause]] : [])));
  return causes.length === 1 ? message`the TCP receive window was full, so the limit is ${named}` : message`the limit is either ${named}`;
}
