// In the classic group protocol, subscriptions and assignments are opaque bytes. This file decodes those of consumers.

import { ConsumerProtocol } from '../../../protocol/decode/records/internal-records.ts';
import { viewOf } from '../../../protocol/decode/views.ts';
import type { Assignment } from '../../model/groups/participants.ts';

const consumerProtocol = new ConsumerProtocol();

/** The topics of a subscription; undefined if it is missing or can't be decoded. */
export function subscribedTopicsIn(bytes: Buffer | undefined): string[] | undefined {
  return bytes && decode('ConsumerProtocolSubscription', bytes)?.topics;
}

/** The partitions of an assignment; undefined if it can't be decoded. */
export function assignmentIn(bytes: Buffer): Assignment | undefined {
  // A member that the group leader left out gets zero bytes, which means no partitions.
  if (bytes.length === 0) return [];

  const topics = decode('ConsumerProtocolAssignment', bytes)?.assignedPartitions;
  return topics?.map(({ topic, partitions }) => ({ topic, partitions: partitions.slice() }));
}

function decode<Name extends 'ConsumerProtocolSubscription' | 'ConsumerProtocolAssignment'>(name: Name, bytes: Buffer) {
  return viewOf<Name>(consumerProtocol.decode(name, bytes)?.data ?? null);
}
