import { Kind } from '../../schema/plan.ts';
import { textAt, uuidAt } from '../content.ts';
import { type Decoded, ENTRY_WORDS } from '../decoded.ts';
import type { MessageContext } from '../message-context.ts';
import type { StructValue } from '../values.ts';
import { auxAt, nodeAt } from '../walk.ts';
import type { RecordsShown } from './record-values.ts';
import type { RecordsField } from './records-field.ts';

/** The position of a record in the cluster. */
export interface RecordAddress {
  /** The topic's name or id. */
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The JSON members of a record in a Fetch or ShareFetch response; null if the response doesn't have it. */
export function findRecord(response: Decoded, context: MessageContext, address: RecordAddress, shown: RecordsShown): StructValue | null {
  let [isTopic, isPartition] = [false, false];
  for (let index = 0; index < response.tapeLength; index += ENTRY_WORDS) {
    const { kind, role, jsonName } = nodeAt(response, index);
    if (role === 'topicName') isTopic = textAt(response, index) === address.topic;
    else if (role === 'topicId') isTopic = [uuidAt(response, index), context.topicName(response, index)].includes(address.topic);
    else if (jsonName === 'partitionIndex') isPartition = auxAt(response, index) === address.partition;
    else if (kind === Kind.records && isTopic && isPartition) {
      const field = context.records(response, index);
      return field && findInField(field, context, address.offset, shown);
    }
  }
  return null;
}

function findInField(field: RecordsField, context: MessageContext, offset: number, shown: RecordsShown): StructValue | null {
  for (const batch of field.batches()) {
    if (!batch.isLegacy && batch.baseOffset > offset) break;
    for (const record of batch.records()) if (Number(record.offset) === offset) return context.recordValue(field, batch, record, shown);
  }
  return null;
}
