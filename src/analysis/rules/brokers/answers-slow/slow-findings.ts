import type { NonEmpty } from '../../../../base/collections.ts';
import { PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Finding } from '../../../findings/rule.ts';
import { brokerOf, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { isSustained, MIN_SLOW_RESPONSES } from '../../../inference/brokers/slow-episodes.ts';
import type { ResponseWait } from '../../../inference/brokers/waits.ts';
import { wasAnsweredTooLate } from '../../../inference/brokers/waits.ts';
import { lacksTcpEvidence, NO_TCP_EVIDENCE } from '../../../inference/capture/tcp-coverage.ts';
import type { PathFault } from '../../../inference/network/path-faults.ts';
import { hasFollowers } from '../../../inference/replication/replica-counts.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { waitAdvice } from '../../../wording/brokers/wait-finding.ts';
import { breakdownOf, type CountedResponses, describeLate } from './late-responses.ts';
import { causesOfMinIsrErrors, isrShrinksAround, outageDuringMost } from './slow-causes.ts';
import type { SlowGroup } from './slow-groups.ts';

export function findingOfSlowGroup(model: Model, group: SlowGroup, responses: CountedResponses): Finding {
  switch (group.kind) {
    case 'network':
      return delayedByNetwork(model, group.fault, responses);
    case 'follower-outage':
      return delayedByFollower(model, group.outage, responses);
    case 'shutdown':
      return slowDuringShutdown(model, group.shutdown, responses);
    case 'server':
      return slowServer(model, group.server, responses, group.slowFollower);
  }
}

function delayedByNetwork(model: Model, fault: PathFault, allResponses: CountedResponses): Finding {
  // Of the other responses that were late at the same time, the fault explains only those to the same clients.
  const clients = new Set(allResponses.slow.map(({ request }) => request.client));
  const simultaneous = allResponses.simultaneous.filter(({ request }) => clients.has(request.client));
  const responses = { ...allResponses, simultaneous };

  const { words, fields } = describeLate(model, responses);
  return {
    ...fields,
    title: message`${words.responses} to ${words.titleClients} ${words.wereDelayed}`,
    seen: [breakdownOf(responses, message`to ${words.apis} for ${words.clients}`)],
    explainedBy: [fault],
  };
}

function delayedByFollower(model: Model, outage: Outage, responses: CountedResponses): Finding {
  const { words, fields } = describeLate(model, responses);
  const follower = brokerOf(model, outage);
  return {
    ...fields,
    title: message`${words.responses} ${words.wereDelayed} while ${say.broker(follower)} did not replicate`,
    cause: message`the requests wait for every follower in the ISR`,
    seen: [breakdownOf(responses, message`to ${words.apis} from ${words.listeners}`)],
    about: { ...fields.about, brokers: [...fields.about.brokers, follower] },
    harm: responses.slow.length >= MIN_SLOW_RESPONSES ? fields.harm : null,
    subjects: fields.about.clients,
    explainedBy: [outage, ...causesOfMinIsrErrors(model, responses.slow[0])],
  };
}

/** The capture shows when the responses were slow, but not what the broker was busy with. */
function slowDuringShutdown(model: Model, shutdown: Outage, responses: CountedResponses): Finding {
  const { words, fields } = describeLate(model, responses);
  const { brokers } = fields.about;
  const stoppingBroker = brokerOf(model, shutdown);
  const harm = isSustained(responses.slow) ? fields.harm : null;

  return {
    ...fields,
    title: message`${words.responses} from ${words.titleBrokers} ${words.wereDelayed} during the shutdown of ${say.broker(stoppingBroker)}`,
    impact: message`the delay affected ${words.clients}`,
    seen: [
      breakdownOf(responses, message`to ${words.apis} from ${words.listeners}`),
      message`the last slow response came ${say.duration(elapsed(shutdown.first, fields.last))} after the first sign of the shutdown`,
    ],
    about: { ...fields.about, brokers: [...brokers, stoppingBroker] },
    harm,
    subjects: subjectsOf(fields.about, harm),
    explainedBy: [shutdown],
  };
}

function slowServer(model: Model, server: Server, responses: CountedResponses, slowFollower: Broker | null): Finding {
  const waits = responses.slow;
  const { words, fields } = describeLate(model, responses);
  const { brokers } = fields.about;
  const allNeedIsr = waits.every(({ needsIsr }) => needsIsr);
  const shrunkIsrs = allNeedIsr ? isrShrinksAround(model, waits[0]) : [];
  const givenUpCount = waits.filter((wait) => wasAnsweredTooLate(model, wait)).length;
  // A few slow responses are routine, unless a client gave up, or a follower lagged so far that the leader removed it from the ISR.
  const isHarmful = isSustained(waits) || givenUpCount > 0 || shrunkIsrs.length > 0;
  const harm = isHarmful ? fields.harm : null;
  const whatElseMayBeSlow = lacksTcpEvidence(model, server) ? NO_TCP_EVIDENCE : isrSentence(model, waits, slowFollower);

  const finding: Finding = {
    ...fields,
    title: message`${words.responses} from ${words.titleBrokers} ${words.wereDelayed}`,
    impact: message`the delay affected ${words.clients}`,
    seen: [breakdownOf(responses, message`to ${words.apis} from ${words.listeners}`), whatElseMayBeSlow],
    outcome:
      givenUpCount > 0 && message`${say.pluralize(givenUpCount, 'slow response')} came only after the client had closed its connection`,
    harm,
    series: server,
    subjects: subjectsOf(fields.about, harm),
  };

  if (slowFollower !== null) {
    return {
      ...finding,
      about: { ...fields.about, brokers: [...brokers, slowFollower] },
      action: message`check the network, disks and CPU of ${say.broker(slowFollower)}`,
      explainedBy: [slowFollower],
    };
  }

  const minIsrCauses = allNeedIsr ? causesOfMinIsrErrors(model, waits[0]) : [];
  const outage = outageDuringMost(model, waits);
  const outages = outage ? [outage] : [];
  return { ...finding, action: waitAdvice(model, waits), explainedBy: [...outages, ...shrunkIsrs, ...minIsrCauses] };
}

/** A finding can be shown as the cause of other findings about its subjects. A harmless delay doesn't explain a broker's other trouble. */
function subjectsOf({ clients, brokers }: { clients: Client[]; brokers: Broker[] }, harm: Finding['harm']): (Client | Broker)[] {
  return harm ? [...clients, ...brokers] : clients;
}

/** Null unless all the requests had to wait for followers. */
function isrSentence(model: Model, waits: NonEmpty<ResponseWait>, slowFollower: Broker | null): Message | null {
  if (!waits.every(({ needsIsr, request }) => needsIsr && hasFollowers(model, request))) return null;

  const requests = waits.every(({ request }) => request.apiKey === PRODUCE) ? 'a Produce with acks=all' : 'each of these requests';
  if (slowFollower === null) return message`${requests} waits for the whole ISR, so the leader or a follower may be slow`;
  return message`${requests} waits for the whole ISR, which includes ${say.broker(slowFollower)}`;
}
