import type { OffsetRange } from '../../../protocol/decode/shares.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { SharePartition } from '../../entities/consumers/shares.ts';

// What the rules about share groups have in common.

/** `offset 20 of partition 0`, `offsets 0-11 of partition 2` */
export function offsetsIn({ partition }: SharePartition, { first, next }: OffsetRange): Message {
  const offsets = next > first + 1 ? message`offsets ${first}-${next - 1}` : message`offset ${first}`;
  return message`${offsets} of partition ${partition.index}`;
}
