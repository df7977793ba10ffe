// An outage is a period in which a broker did not work. It has one entry in `stops` for each listener that closed all its connections.

import { type Message, message } from '../../../../wording/message.ts';
import type { PartialFinding } from '../../../findings/rule.ts';
import { brokerOf, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { keptResponding } from '../../../inference/brokers/outages/outages.ts';
import { mayHaveMissedHandover } from '../../../inference/brokers/outages/stop-impact.ts';
import { lacksTcpEvidence, NO_TCP_EVIDENCE } from '../../../inference/capture/tcp-coverage.ts';
import type { Model } from '../../../model/model.ts';
import type { OutageDescription } from '../../../wording/brokers/outage-finding.ts';

/** How the broker stopped, as far as the capture shows it. `advice` replaces the usual advice if the broker may not have stopped at all. */
type StopFields = PartialFinding & { readonly advice?: Message };

export function describeStop(model: Model, outage: Outage, description: OutageDescription): StopFields {
  if (outage.kind === 'shutdown') return describeShutdown(outage, description);

  return isSeenOnlyAsFollower(outage)
    ? describeStoppedFollower(model, outage, description)
    : describeClosedListeners(model, outage, description);
}

function isSeenOnlyAsFollower({ stops }: Outage): boolean {
  return stops.length === 0;
}

function describeShutdown(outage: Outage, { broker, listener }: OutageDescription): StopFields {
  const { stops, announced } = outage;
  const andCameBack = returnClause(outage);

  const hasRedirectedClients = stops.some(({ handoverAt }) => handoverAt);
  const hasHandedOver = announced === 'handed-over' || hasRedirectedClients;
  if (announced && hasHandedOver) {
    return {
      title: message`${broker} went through a controlled shutdown${andCameBack}`,
      seen: [message`${listener} handed over its leaderships in a controlled shutdown`],
    };
  }
  if (announced) {
    return {
      title: message`${broker} began a controlled shutdown${andCameBack}`,
      seen: [message`${listener} asked for a controlled shutdown${stops.length > 0 ? ', and stopped' : ''}`],
    };
  }

  // The capture has no announcement, so the controlled shutdown is only inferred.
  const probableCause = message`the stop was a controlled shutdown`;
  if (isSeenOnlyAsFollower(outage)) {
    return {
      title: message`${broker} left the ISR and appears to have stopped${andCameBack}`,
      seen: [message`${listener} first left the ISR, and then stopped fetching from the leader and closed its connection`],
      probableCause,
    };
  }
  return {
    title: message`${broker} handed over leaderships and stopped${andCameBack}`,
    seen: [message`${listener} redirected clients to other leaders, and then closed all its connections`],
    probableCause,
  };
}

/** The capture shows only the leader's side, which doesn't reveal how the follower went down. */
function describeStoppedFollower(model: Model, outage: Outage, { broker, listener }: OutageDescription): StopFields {
  return {
    title: message`${broker} stopped replicating from its leader${returnClause(outage)}`,
    seen: [message`${listener} stopped fetching as a follower and closed its connection`],
    probableCause: !keptResponding(model, outage) && message`the broker went down`,
    advice:
      outage.recoveredAt === null
        ? message`start ${broker} if it is down. If it runs, look for replica fetcher errors in its log`
        : message`look for a restart or replica fetcher errors in the log of ${broker} at that time`,
  };
}

function describeClosedListeners(model: Model, outage: Outage, { broker, listener }: OutageDescription): StopFields {
  const { stops, observedServer: server } = outage;
  const wereAllReset = stops.every(({ closedConnections }) => closedConnections.every(({ isReset }) => isReset));
  // A firewall or proxy can send resets too, so resets alone don't prove that the broker stopped.
  if (wereAllReset && lacksTcpEvidence(model, server)) {
    return {
      title: message`all connections to ${broker} were reset`,
      seen: [message`${listener} had all its connections reset at once`, NO_TCP_EVIDENCE],
      advice: message`check whether ${broker} went down at that time. If not, look for a firewall or proxy that reset the connections`,
    };
  }

  const andCameBack = returnClause(outage);
  const closedAll = message`${listener} closed all its connections at once`;
  if (server.isShared) {
    return {
      title: message`${broker} closed all its connections${andCameBack}`,
      seen: [closedAll, message`the address serves several TLS server names, and the capture does not show what is behind it`],
    };
  }

  // A controller has no leaderships to hand over, so its listener closes in the same way whatever stopped it.
  if (brokerOf(model, outage).isController) return { title: message`${broker} stopped${andCameBack}`, seen: [closedAll] };

  if (stops.some(({ isAbrupt }) => isAbrupt)) {
    return {
      title: message`${broker} stopped abruptly${andCameBack}`,
      seen: [message`${closedAll}, with no sign of a controlled shutdown`],
    };
  }
  return {
    title: message`${broker} stopped${andCameBack}`,
    seen: [
      closedAll,
      mayHaveMissedHandover(model, outage)
        ? message`the capture began too late to show how the broker stopped, since a controlled shutdown starts seconds before the close`
        : message`the capture does not show how the broker stopped`,
    ],
  };
}

function returnClause({ recoveredAt }: Outage) {
  return recoveredAt === null ? '' : ', and later came back';
}
