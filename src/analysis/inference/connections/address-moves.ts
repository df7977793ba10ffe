import type { NonEmpty } from '../../../base/collections.ts';
import { isBefore, isKnownBefore, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type Broker, latestAdvertisedAddress } from '../../entities/brokers/brokers.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import { laterServersOf } from '../brokers/new-addresses.ts';
import { brokerOf } from '../brokers/outages/outage.ts';
import { attemptsAfterReturn } from '../brokers/outages/outage-connections.ts';

/**
 * The evidence that a broker has left an address. `newServer` and `newAdvertisedAddress` are both null if the capture shows that the broker
 * is running again after an outage, but not where.
 */
export interface AddressMove {
  readonly broker: Broker;
  readonly oldServer: Server;
  /** Where the broker responds now. */
  readonly newServer: Server | null;
  /** What it advertises in place of the old address. Null if it still advertises the old one, or never did. */
  readonly newAdvertisedAddress: string | null;
  /** The old address was not advertised itself, so clients got it from DNS. */
  readonly isOldAddressFromDns: boolean;
}

/** The evidence that the failed `attempts` went to an address that the broker has left; null if there is too little. */
export function addressMoveOf(model: Model, attempts: NonEmpty<CapturedConnection>): AddressMove | null {
  const [{ server: oldServer }] = attempts;
  const endedOutageByAttempt = attemptsAfterReturn(model);
  const endedOutage = attempts.map((attempt) => endedOutageByAttempt.get(attempt)).find((outage) => outage !== undefined);
  const broker = endedOutage ? brokerOf(model, endedOutage) : attempts[0].broker;
  const failureSpan = spanOf(attempts);

  const stillRespondsOnOldHost = broker.servers.some(
    (each) => each.host === oldServer.host && isKnownBefore(failureSpan.first, model.servers.of(each).lastResponse),
  );
  if (stillRespondsOnOldHost) return null;

  const beganBeforeLastFailure = ({ first }: Pick<CapturedConnection, 'first'>) => isBefore(first, failureSpan.last);
  const newServer = laterServersOf(model, oldServer, broker).findLast(beganBeforeLastFailure)?.server ?? null;

  const isBackFromOutage = endedOutage !== undefined;
  const respondsElsewhere = newServer !== null;
  const move: AddressMove = { broker, oldServer, newServer, newAdvertisedAddress: null, isOldAddressFromDns: false };

  // How much evidence it takes depends on whether the old address was never advertised, is still advertised, or was replaced.
  const advertisedAddress = latestAdvertisedAddress(model, oldServer);
  const wasNeverAdvertised = advertisedAddress === null;
  if (wasNeverAdvertised) return isBackFromOutage || respondsElsewhere ? { ...move, isOldAddressFromDns: true } : null;

  const isStillAdvertised = advertisedAddress === oldServer.address;
  if (isStillAdvertised) return isBackFromOutage && respondsElsewhere ? move : null;

  return { ...move, newAdvertisedAddress: advertisedAddress };
}
