// A capture may have a config write more than once: a broker forwards it to the controller in an Envelope (KIP-590), and a connection may
// be captured at both ends. This file recognises these copies.

import { type ConfigWrite, MAX_LAG_MILLIS } from '../../../configs/messages/facts.ts';
import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import type { Brokers } from '../brokers/brokers.ts';

/** Whether `copy` is the same request as `write`. Both have the same API and correlation id. */
type CopyTest = (write: ConfigWrite, copy: ConfigWrite, brokers: Brokers) => boolean;

/** The ways in which one request can appear twice, ordered from the most certain to the least certain. */
export const COPY_TESTS: readonly CopyTest[] = [isForwarded, isForwardedBehindNat, isCapturedTwice, isForwardedOnOtherClock];

/** If `copy` passes the test, completes `write` from it and returns true. */
export function mergeIfCopy(write: ConfigWrite, copy: ConfigWrite, isCopy: CopyTest, brokers: Brokers): boolean {
  if (write.apiKey !== copy.apiKey || write.correlationId !== copy.correlationId || !isCopy(write, copy, brokers)) return false;

  if (!isEnvelope(write)) write.forwardedIn = copy.forwardedIn ?? write.forwardedIn;
  write.principal ??= copy.principal;
  write.errorCode ??= copy.errorCode;
  write.errorMessage ??= copy.errorMessage;
  return true;
}

/** `forwardedIn` is the packet of a write's Envelope. If that is also the write's own packet, the write was read from the Envelope. */
function isEnvelope({ forwardedIn, sentAt }: ConfigWrite): boolean {
  return forwardedIn === sentAt;
}

function isForwarded(write: ConfigWrite, copy: ConfigWrite): boolean {
  return write.client === copy.client && isEnvelopeDuring(write, copy);
}

/**
 * An Envelope has the client's address as the broker saw it. Behind a NAT, that differs from the captured address, so the clients don't
 * match. The Envelope still counts as a copy if `write` has no Envelope yet, and the broker that received `write` forwarded the same edits
 * under the same client id.
 */
function isForwardedBehindNat(write: ConfigWrite, copy: ConfigWrite, brokers: Brokers): boolean {
  return (
    isEnvelopeDuring(write, copy) &&
    write.forwardedIn === null &&
    write.client.id === copy.client.id &&
    copy.forwarder === receiverNodeId(write, brokers) &&
    brokers.mayBeOneCluster(write.server, copy.server) &&
    hasSameEdits(write, copy)
  );
}

/** A connection that was captured at both ends appears twice, with the same addresses and ports. */
function isCapturedTwice(write: ConfigWrite, copy: ConfigWrite): boolean {
  const isOtherStream = write.stream !== copy.stream || write.sentAt.capture !== copy.sentAt.capture;
  const hasSameAddresses = write.endpoint === copy.endpoint && write.server === copy.server;
  return isOtherStream && hasSameAddresses && !isEnvelope(write) && isEqualAndNear(write, copy);
}

/**
 * The Envelope may be in a capture from another host, whose clock differs. Its time then need not lie between the client's request and
 * response, so it is enough that the two are equal in content and close in time.
 */
function isForwardedOnOtherClock(write: ConfigWrite, copy: ConfigWrite, brokers: Brokers): boolean {
  if (!isEnvelope(copy) || write.client !== copy.client) return false;

  // A write is matched with at most one Envelope from each capture.
  if (write.forwardedIn?.capture === copy.sentAt.capture) return false;

  // If `write` was itself read from an Envelope, it names the forwarder. Otherwise the broker that received it must be the forwarder.
  const expectedForwarder = write.forwarder ?? receiverNodeId(write, brokers);
  const isFromOtherBroker = expectedForwarder !== undefined && copy.forwarder !== expectedForwarder;
  if (isFromOtherBroker) return false;

  return brokers.mayBeOneCluster(write.server, copy.server) && isEqualAndNear(write, copy);
}

/** Whether `copy` is an Envelope that was sent while the client's request `write` awaited its response. */
function isEnvelopeDuring(write: ConfigWrite, copy: ConfigWrite): boolean {
  if (!isEnvelope(copy) || isEnvelope(write)) return false;

  const isBeforeRequest = isBefore(copy.sentAt, write.sentAt);
  const isAfterResponse = hasResponse(write) && isAfter(copy.sentAt, write.answeredAt);
  return !isBeforeRequest && !isAfterResponse;
}

function hasSameEdits(write: ConfigWrite, copy: ConfigWrite): boolean {
  return JSON.stringify(write.edits) === JSON.stringify(copy.edits);
}

function isEqualAndNear(write: ConfigWrite, copy: ConfigWrite): boolean {
  const areBothAnswered = hasResponse(write) && hasResponse(copy);
  if (areBothAnswered && write.errorCode !== copy.errorCode) return false;

  const isNearInTime = Math.abs(elapsed(write.sentAt, copy.sentAt)) <= MAX_LAG_MILLIS;
  return isNearInTime && write.validateOnly === copy.validateOnly && hasSameEdits(write, copy);
}

function hasResponse({ errorCode }: ConfigWrite): boolean {
  return errorCode !== null;
}

function receiverNodeId({ server }: ConfigWrite, brokers: Brokers): string | undefined {
  return brokers.nodeAt(server)?.toString();
}
