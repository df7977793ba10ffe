import { maxOf } from '../../../base/collections.ts';
import { bytesText } from '../../../base/text/quantities.ts';
import type { TcpSide } from '../../../pipeline/tcp/connection-facts.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { otherSide } from '../../entities/connections/connections.ts';
import type { PartialFinding, Rule } from '../../findings/rule.ts';
import { windowLimitTotals } from '../../inference/network/episode-totals.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { commonLibrary } from '../../wording/client-settings.ts';
import { perFault } from '../../wording/network/fault-finding.ts';
import { fromAndTo, type Parties } from '../../wording/network/fault-parties.ts';
import { slowestProduce } from '../../wording/network/fault-sentences.ts';
import { joinSentences } from '../../wording/sentences.ts';

/** A sender that is limited for less than this share of the time has spare throughput, so the limit explains no other finding. */
const MIN_LIMITED_SHARE = 0.25;

/**
 * The side whose buffer was the limit. `either`: the evidence fits both sides. `unknown-scale`: the capture lacks the window scale from the
 * handshake, so the size of the receive window is unknown.
 */
type Bottleneck = 'sender' | 'receiver' | 'either' | 'unknown-scale';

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
  find: (model) => perFault(model, ['window'], (fault, parties) => findingOf(model, fault, parties)),
};

function findingOf(model: Model, fault: PathFault, parties: Parties): PartialFinding {
  const sender = fault.episodes[0]?.sender ?? 'client';
  const bottleneck = bottleneckOf(fault);
  const { sentBytes, roundTrips, limitedMillis } = windowLimitTotals(fault);
  const rttMillis = maxOf(fault.paths, (path) => path.rttMillis ?? 0);
  const isOftenLimited = limitedMillis >= MIN_LIMITED_SHARE * fault.millis;

  const [from, to] = fromAndTo(parties, sender);
  const flightSize = literal(bytesText(Math.round(sentBytes / roundTrips)));
  const rate = literal(`${bytesText(Math.round((1000 * sentBytes) / limitedMillis))}/s`);
  // Every request takes one round trip, so a Produce is mentioned only if it took at least two.
  const produceClause = sender === 'client' ? slowestProduce(model, fault, 2 * rttMillis) : null;

  return {
    title: message`throughput from ${from.short} to ${to.short} was limited to ${rate} per connection`,
    text: [
      message`only ${flightSize} from ${from.full} to ${to.full} were in flight per round trip of ${say.duration(rttMillis)}`,
      say.joined(', and ', message`that limited each connection to ${rate}`, produceClause),
      bottleneckSentence(bottleneck, sender),
    ],
    action: bufferAdvice(model, parties.clients, suspectSides(bottleneck, sender), sender),
    // A finding is linked to its symptoms through `subjects`, which `perFault` fills in. A rarely reached limit causes none, so clear them.
    ...(!isOftenLimited && { subjects: [] }),
  };
}

function bottleneckOf(fault: PathFault): Bottleneck {
  const { roundTripsWithFullWindow, roundTripsWithSpareWindow } = windowLimitTotals(fault);
  // Neither is counted without the window scale.
  const isScaleKnown = roundTripsWithFullWindow + roundTripsWithSpareWindow > 0;
  if (!isScaleKnown) return 'unknown-scale';

  const mayBeReceiveBuffer = fault.causes.includes('receive-buffer');
  if (!mayBeReceiveBuffer) return 'sender';

  const isOnlyPossibleCause = fault.causes.length === 1;
  return isOnlyPossibleCause ? 'receiver' : 'either';
}

function bottleneckSentence(bottleneck: Bottleneck, sender: TcpSide): Message | null {
  switch (bottleneck) {
    case 'sender':
      return message`the TCP receive window was not full, so the limit is at the ${sender}`;
    case 'receiver':
      return message`the TCP receive window was full, so the limit is the ${otherSide(sender)}'s receive buffer`;
    case 'unknown-scale':
      return message`the capture cannot tell which buffer or window was the limit, because it lacks the window scale from the handshake`;
    case 'either':
      return null;
  }
}

function suspectSides(bottleneck: Bottleneck, sender: TcpSide): TcpSide[] {
  if (bottleneck === 'sender') return [sender];
  if (bottleneck === 'receiver') return [otherSide(sender)];
  return [sender, otherSide(sender)];
}

function bufferAdvice(model: Model, clients: readonly Client[], suspects: readonly TcpSide[], sender: TcpSide): Message {
  const buffers = suspects.map((side) => bufferOf(model, clients, side, side === sender ? 'send' : 'receive'));
  const mayBeTunedByKernel = suspects.includes('client') && commonLibrary(model, clients) === 'librdkafka';
  const kernelLimit = sender === 'client' ? 'net.ipv4.tcp_wmem' : 'net.ipv4.tcp_rmem';
  return joinSentences(
    message`raise ${say.list(buffers)} to the bandwidth times the round trip`,
    message`Linux caps buffers at net.core.rmem_max and net.core.wmem_max`,
    mayBeTunedByKernel &&
      message`if the client has librdkafka's default of 0, raise ${kernelLimit} instead, since a value turns off the kernel's automatic tuning`,
  );
}

/** A socket buffer, by the config that sets its size. */
function bufferOf(model: Model, clients: readonly Client[], side: TcpSide, buffer: 'send' | 'receive'): Message {
  if (side === 'server') return message`the broker's socket.${buffer}.buffer.bytes (needs a restart)`;

  const isFollower = clients.some(({ nodeId }) => nodeId !== null);
  if (isFollower && buffer === 'receive') return message`the follower's replica.socket.receive.buffer.bytes (needs a restart)`;

  const library = commonLibrary(model, clients);
  if (library === 'librdkafka') return message`the client's socket.${buffer}.buffer.bytes`;
  if (library === 'the Java client') return message`the client's ${buffer}.buffer.bytes`;
  if (library === null) return message`the client's ${buffer} buffer (${buffer}.buffer.bytes, or your library's equivalent)`;
  return message`the client's ${buffer} buffer`;
}
