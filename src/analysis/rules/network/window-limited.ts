import { maxOf, sumOf } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import type { Side } from '../../../pipeline/tcp/connection-facts.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { otherSide } from '../../entities/connections.ts';
import type { OwnFields, Rule } from '../../findings/rule.ts';
import { commonLibrary } from '../../findings/wording/client-settings.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import type { Cause } from '../../inference/network/causes.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { fromAndTo, type Parties, perFault, slowestProduce } from './shared/fault-finding.ts';

export const windowLimited: Rule = {
  code: 'window-limited',
  docs: {
    title: 'Throughput limited by a socket buffer',
    what:
      'A sender had the same few bytes in flight in each round trip, and then waited for ACKs. ' +
      "Only a capture with the connection's handshake shows whether the receive buffer was the limit.",
    causes: [
      "The receiver's socket buffer is too small.",
      "The sender's socket buffer is too small.",
      'The congestion window stays small.',
    ],
    routineWhen: 'That throughput is enough.',
    action:
      'Raise the buffers to the bandwidth times the round trip. In Java clients they are send.buffer.bytes and receive.buffer.bytes. ' +
      'In brokers and librdkafka they are socket.send.buffer.bytes and socket.receive.buffer.bytes. ' +
      "librdkafka's default of 0 lets the kernel tune them, up to net.ipv4.tcp_wmem and net.ipv4.tcp_rmem; any other value turns that off. " +
      'A broker that fetches as a follower uses replica.socket.receive.buffer.bytes. ' +
      'Linux caps them at net.core.wmem_max and net.core.rmem_max.',
  },
  find: (model) => perFault(model, ['window'], (fault, parties) => describe(model, fault, parties)),
};

function describe(model: Model, fault: PathFault, parties: Parties): OwnFields {
  const total = (name: 'amount' | 'millis' | 'events' | 'confirmed' | 'contradicted') => sumOf(fault.episodes, (episode) => episode[name]);
  const sender = fault.episodes[0]?.sender ?? 'client';
  const [from, to] = fromAndTo(parties, sender);
  const rttMillis = maxOf(fault.paths, (path) => path.rttMillis ?? 0);
  const flight = literal(bytesText(Math.round(total('amount') / total('events'))));
  const rate = literal(`${bytesText(Math.round((1000 * total('amount')) / total('millis')))}/s`);
  const produce = sender === 'client' && slowestProduce(model, fault, 2 * rttMillis);
  const isScaleKnown = total('confirmed') + total('contradicted') > 0;
  const suspects = isScaleKnown ? limitingSides(fault.causes, sender) : [sender, otherSide(sender)];
  return {
    title: message`throughput from ${from.short} to ${to.short} was limited to ${rate} per connection`,
    text: [
      message`only ${flight} from ${from.full} to ${to.full} were in flight per round trip of ${say.duration(rttMillis)}`,
      say.joined(', and ', message`that limited each connection to ${rate}`, produce),
      isScaleKnown
        ? windowSentence(fault.causes, sender)
        : message`the capture cannot tell which buffer or window was the limit, because it lacks the window scale from the handshake`,
    ],
    action: bufferAdvice(model, parties.clients, suspects, sender),
    // A sender that is seldom limited has spare throughput, so the limit explains no other finding.
    ...(total('millis') >= fault.millis / 4 ? {} : { subjects: [] }),
  };
}

function windowSentence(causes: readonly Cause[], sender: Side): Message | false {
  if (!causes.includes('receive-buffer')) return message`the TCP receive window was not full, so the limit is at the ${sender}`;
  return causes.length === 1 && message`the TCP receive window was full, so the limit is the ${otherSide(sender)}'s receive buffer`;
}

function limitingSides(causes: readonly Cause[], sender: Side): Side[] {
  if (!causes.includes('receive-buffer')) return [sender];
  return causes.length === 1 ? [otherSide(sender)] : [sender, otherSide(sender)];
}

function bufferAdvice(model: Model, clients: readonly Client[], suspects: readonly Side[], sender: Side): Message {
  const buffers = suspects.map((side) => bufferOf(model, clients, side, side === sender ? 'send' : 'receive'));
  const mayBeTuned = suspects.includes('client') && commonLibrary(model, clients) === 'librdkafka';
  const kernelLimit = sender === 'client' ? 'net.ipv4.tcp_wmem' : 'net.ipv4.tcp_rmem';
  return inSentences(
    message`raise ${say.list(buffers)} to the bandwidth times the round trip`,
    message`Linux caps buffers at net.core.rmem_max and net.core.wmem_max`,
    mayBeTuned &&
      message`if the client has librdkafka's default of 0, raise ${kernelLimit} instead, since a value turns off the kernel's automatic tuning`,
  );
}

/** A socket buffer, by the config that sets its size. */
function bufferOf(model: Model, clients: readonly Client[], side: Side, buffer: 'send' | 'receive'): Message {
  if (side === 'server') return message`the broker's socket.${buffer}.buffer.bytes (needs a restart)`;
  if (buffer === 'receive' && clients.some(({ nodeId }) => nodeId !== null))
    return message`the follower's replica.socket.receive.buffer.bytes (needs a restart)`;
  const library = commonLibrary(model, clients);
  if (library === 'librdkafka') return message`the client's socket.${buffer}.buffer.bytes`;
  if (library === 'the Java client') return message`the client's ${buffer}.buffer.bytes`;
  return message`the client's ${buffer} buffer${library === null ? message` (${buffer}.buffer.bytes, or your library's equivalent)` : ''}`;
}
