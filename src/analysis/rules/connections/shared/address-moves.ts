import type { NonEmpty } from '../../../../base/collections.ts';
import { isBefore, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { type Broker, latestAdvertisedAddress } from '../../../entities/brokers.ts';
import type { CapturedConnection } from '../../../entities/connections.ts';
import { laterServersOf } from '../../../inference/brokers/new-addresses.ts';
import { brokerOf } from '../../../inference/brokers/outage.ts';
import { attemptsAfterReturn } from '../../../inference/brokers/outage-connections.ts';
import type { Model } from '../../../model/model.ts';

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
  // This is set if an attempt failed although the broker had already come back from an outage.
  const endedOutage = attempts.map((each) => attemptsAfterReturn(model).get(each)).find(Boolean);
  const broker = endedOutage ? brokerOf(model, endedOutage) : attempts[0].broker;
  const failureSpan = spanOf(attempts);

  const stillRespondsOnOldHost = broker.servers.some(
    (each) => each.host === oldServer.host && isKnownBefore(failureSpan.first, model.servers.of(each).lastResponse),
  );
  if (stillRespondsOnOldHost) return null;

  const beganBeforeLastFailure = ({ first }: Pick<CapturedConnection, 'first'>) => isBefore(first, failureSpan.last);
  const newServer = laterServersOf(model, oldServer, broker).findLast(beganBeforeLastFailure)?.server ?? null;

  // This finds the broker that once advertised `oldServer`, and gives its latest address. So null means that none advertised `oldServer`.
  const advertisedAddress = latestAdvertisedAddress(model, oldServer);
  const wasOldAddressAdvertised = advertisedAddress !== null;
  const isOldAddressStillAdvertised = advertisedAddress === oldServer.address;
  const move: AddressMove = {
    broker,
    oldServer,
    newServer,
    newAdvertisedAddress: isOldAddressStillAdvertised ? null : advertisedAddress,
    isOldAddressFromDns: !wasOldAddressAdvertised,
  };
  // A newly advertised address is enough evidence by itself.
  if (move.newAdvertisedAddress !== null) return move;

  const isBackFromOutage = endedOutage !== undefined;
  const respondsElsewhere = move.newServer !== null;
  // It takes more evidence to conclude that a broker has left an address that it still advertises.
  const hasMoved = isOldAddressStillAdvertised ? isBackFromOutage && respondsElsewhere : isBackFromOutage || respondsElsewhere;
  return hasMoved ? move : null;
}
