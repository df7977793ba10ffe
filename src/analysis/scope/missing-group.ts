import { unique } from '../../base/collections.ts';
import { capturePointText } from '../../wording/capture-point.ts';
import { literal, type Message, message } from '../../wording/message.ts';
import { brokerAt, brokerWithId } from '../entities/brokers.ts';
import { capturedBroker, capturePoint, wouldShowAllBrokers } from '../inference/capture-point.ts';
import type { Coordinator } from '../model/details/details.ts';
import type { Model } from '../model/model.ts';
import * as say from '../wording/say.ts';

/**
 * Why a capture may lack a group: only its coordinator receives its heartbeats and commits. `named` are the coordinators that
 * FindCoordinator responses gave for it. Empty if the capture has all brokers.
 */
export function missingGroupHints(model: Model, named: readonly Coordinator[]): Message[] {
  const point = capturePoint(model);
  const here = point ? [literal(`This capture was taken ${capturePointText(point)}.`)] : [];
  const captured = point ? [capturedBroker(model)] : Array.from(model.servers.states.keys(), (server) => brokerAt(model, server));
  const coordinators = unique(named, ({ nodeId, server }) => brokerWithId(model, nodeId, server));
  if (coordinators.length === 0) {
    if (wouldShowAllBrokers(model)) return [];
    return [
      ...here,
      literal(
        "A capture shows a group only if it has the traffic of the group's coordinator. Capture at the broker that this command names:",
      ),
      literal('  kafka-consumer-groups.sh --bootstrap-server HOST:PORT --describe --state --group GROUP'),
    ];
  }
  const response = message`A FindCoordinator response names ${say.brokers(coordinators)} as the group's coordinator`;
  const [elsewhere] = coordinators.filter((broker) => !captured.includes(broker));
  // Brokers name a coordinator for any id, whether or not the group exists.
  if (elsewhere === undefined) return [message`${response}, but the capture shows no member or offset of the group there.`];
  const [server] = elsewhere.servers;
  return [
    ...here,
    message`${response}. To see the group, capture at ${say.broker(elsewhere)}${server ? message` (${say.server(server)})` : []}.`,
  ];
}
