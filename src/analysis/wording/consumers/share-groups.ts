import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { OffsetRange } from '../../../protocol/decode/shares.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { GROUP } from '../../../protocol/schema/enums.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { SharePartition } from '../../entities/consumers/shares.ts';
import type { Model } from '../../model/model.ts';

// What the rules about share groups have in common.

export const shareApis = apiKeysOf('ShareFetch', 'ShareAcknowledge');

/** The value of a group config at a time; null if the capture doesn't show it. */
export function groupConfigAt({ configs }: Model, { group, request }: SharePartition, key: string, at: PacketPosition): string | null {
  return configs.undisputedValueAt({ type: GROUP, name: group.id }, key, at, request.server)?.value ?? null;
}

/** `offset 20 of partition 0`, `offsets 0-11 of partition 2` */
export function offsetsIn({ partition }: SharePartition, { first, next }: OffsetRange): Message {
  const offsets = next > first + 1 ? message`offsets ${first}-${next - 1}` : message`offset ${first}`;
  return message`${offsets} of partition ${partition.index}`;
}
