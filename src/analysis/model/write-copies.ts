// A capture may have a config write more than once: a broker forwards it to the controller in an Envelope (KIP-590), and a connection may
// be captured at both ends. This file recognises these copies.

import { type ConfigWrite, MAX_LAG_MILLIS } from '../../configs/facts.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Brokers } from './brokers.ts';

/** Whether `copy` is the same request as `write`. Both have the same API and correlation id. */
type CopyTest = (write: ConfigWrite, copy: ConfigWrite, brokers: Brokers) => boolean;

/** The most certain test comes first. */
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

function isForwarded(write: ConfigWrite, copy: ConfigWrite): boolean {
  return write.client === copy.client && isEnvelopeDuring(write, copy);
}

/**
 * An Envelope has the client's address as the broker saw it, which behind a NAT is not the captured one. It still belongs to the request if
 * that has no other Envelope, and the broker that received the request forwarded the same edits under the same client id.
 */
function isForwardedBehindNat(write: ConfigWrite, copy: ConfigWrite, brokers: Brokers): boolean {
  return (
    isEnvelopeDuring(write, copy) &&
    write.forwardedIn === null &&
    write.client.id === copy.client.id &&
    copy.forwarder === brokers.nodeAt(write.server)?.toString() &&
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

/** Another capture point has its own clock, so the time of its Envelope need not lie between the request and the response. */
function isForwardedOnOtherClock(write: ConfigWrite, copy: ConfigWrite, brokers: Brokers): boolean {
  const hasEnvelopeInThatCapture = write.forwardedIn?.capture === copy.sentAt.capture;
  if (!isEnvelope(copy) || hasEnvelopeInThatCapture || write.client !== copy.client) return false;

  const expectedForwarder = write.forwarder ?? brokers.nodeAt(write.server)?.toString();
  if (expectedForwarder !== undefined && copy.forwarder !== expectedForwarder) return false;

  return brokers.mayBeOneCluster(write.server, copy.server) && isEqualAndNear(write, copy);
}

/** `forwardedIn` is the packet of a write's Envelope. If that is also the write's own packet, the write was read from the Envelope. */
function isEnvelope({ forwardedIn, sentAt }: ConfigWrite): boolean {
  return forwardedIn === sentAt;
}

/** Whether `copy` is an Envelope that was sent while the client's request `write` awaited its response. */
function isEnvelopeDuring(write: ConfigWrite, copy: ConfigWrite): boolean {
  if (!isEnvelope(copy) || isEnvelope(write)) return false;

  const isAlreadyAnswered = write.errorCode !== null && isAfter(copy.sentAt, write.answeredAt);
  return !isAfter(write.sentAt, copy.sentAt) && !isAlreadyAnswered;
}

function hasSameEdits(write: ConfigWrite, copy: ConfigWrite): boolean {
  return JSON.stringify(write.edits) === JSON.stringify(copy.edits);
}

function isEqualAndNear(write: ConfigWrite, copy: ConfigWrite): boolean {
  const areBothAnswered = write.errorCode !== null && copy.errorCode !== null;
  if (areBothAnswered && write.errorCode !== copy.errorCode) return false;

  const isNearInTime = Math.abs(elapsed(write.sentAt, copy.sentAt)) <= MAX_LAG_MILLIS;
  return isNearInTime && write.validateOnly === copy.validateOnly && hasSameEdits(write, copy);
}
