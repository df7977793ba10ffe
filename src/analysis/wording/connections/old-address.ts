import { groupBy, type NonEmpty, unique } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { PartialFinding } from '../../findings/rule.ts';
import { type AddressMove, addressMoveOf } from '../../inference/connections/address-moves.ts';
import { formerClients, type HostOutcome, hostOutcomeOf } from '../../inference/connections/address-switches.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { commonLibrary } from '../client-settings.ts';
import { theClient } from './connection-advice.ts';

/**
 * Describes failed attempts to reach an address at which a broker no longer responds, although it is running. Null for other attempts.
 * `failure` is the rule's own title and first sentence.
 */
export function findingOfOldAddress(
  model: Model,
  attempts: NonEmpty<CapturedConnection>,
  failure: { readonly title: Message; readonly sentence: Message },
): PartialFinding | null {
  const move = addressMoveOf(model, attempts);
  if (move === null) return null;

  const attemptsByHost = [...groupBy(attempts, ({ host }) => host).values()];
  const outcomes = attemptsByHost.map((hostAttempts) => hostOutcomeOf(model, hostAttempts, move.broker));
  const hosts = outcomes.map(({ host }) => host);
  const clients = hosts.flatMap((host) => formerClients(model, host, move.oldServer));
  const isHarmless = outcomes.every(({ hasSwitchedSoon }) => hasSwitchedSoon);

  const broker = say.broker(move.broker);
  const advice = adviceFor(model, move, outcomes, clients);
  const commonFields = {
    outcome: switchSentence(outcomes),
    more: [clients.length > 0 && message`${say.clientIds(clients)} had used the old address before`],
    variant: 'old-address',
    ...(isHarmless && { harm: null }),
  };

  const isNewAddressKnown = move.newServer !== null || move.newAdvertisedAddress !== null;
  if (isNewAddressKnown) {
    return {
      ...commonFields,
      title: message`${say.hostsInBrief(hosts)} ${isHarmless ? 'first tried' : 'kept trying'} the old address of ${broker}`,
      seen: [newAddressSentence(move), failure.sentence],
      probableCause: move.isOldAddressFromDns && message`the client, or its DNS resolver, had cached the old address`,
      action: advice,
    };
  }
  return {
    ...commonFields,
    title: failure.title,
    seen: [message`${broker} was running again after a stop, but no longer responded at its previous address`, failure.sentence],
    probableCause: message`the broker came back at another address, and the client still used the old one`,
    action: message`if ${broker} has a new address, ${advice}. Otherwise check routes and firewalls`,
  };
}

function newAddressSentence({ broker, newServer, newAdvertisedAddress }: AddressMove): Message {
  const advertisesAnotherAddress = newAdvertisedAddress !== null && newAdvertisedAddress !== newServer?.address;
  return say.joined(
    '; ',
    newServer && message`${say.broker(broker)} has moved to ${say.server(newServer)}`,
    advertisesAnotherAddress && message`${say.broker(broker)} now advertises ${say.endpoint(newAdvertisedAddress)}`,
  );
}

function switchSentence(outcomes: readonly HostOutcome[]): Message | null {
  const connections = outcomes.flatMap(({ newConnection }) => newConnection ?? []);
  if (connections.length === 0) return null;

  const servers = unique(connections, ({ server }) => server);
  return message`${say.hosts(connections.map(({ host }) => host))} then connected to ${say.list(servers.map(say.server))}`;
}

function adviceFor(model: Model, move: AddressMove, outcomes: readonly HostOutcome[], clients: readonly Client[]): Message {
  const prevention = move.isOldAddressFromDns
    ? dnsCacheAdvice(model, clients)
    : message`replace ${say.server(move.oldServer)} if it is among the client's bootstrap servers`;

  const remainingHosts = new Set(outcomes.filter(({ newConnection }) => newConnection === null).map(({ host }) => host));
  if (remainingHosts.size === 0) return message`to switch sooner next time, ${prevention}`;

  const restart = message`restart ${theClient(clients.filter(({ host }) => remainingHosts.has(host)))}`;
  // A restart clears the client's DNS cache, but reads the same bootstrap servers again.
  return move.isOldAddressFromDns ? message`${restart}, and ${prevention}` : message`${prevention}, and then ${restart}`;
}

function dnsCacheAdvice(model: Model, clients: readonly Client[]): Message {
  const library = commonLibrary(model, clients);
  if (library === 'the Java client') return message`lower networkaddress.cache.ttl in the client's JVM`;
  // librdkafka itself keeps an address for only 1 s by default (`broker.address.ttl`).
  if (library === 'librdkafka') return message`shorten DNS caching on the client's host, and check /etc/hosts for the old address`;
  return message`shorten DNS caching in the client and on its host, and check /etc/hosts for the old address`;
}
