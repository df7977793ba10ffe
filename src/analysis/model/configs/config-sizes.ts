import type { ConfigWrite } from '../../../configs/messages/facts.ts';
import { senderTextLength } from '../clients/clients.ts';
import { textLength } from '../memory/bounded.ts';

/** The estimated heap bytes of each kind of object that `Configs` stores, without its strings. */
export const BYTES = {
  resource: 184,
  description: 128,
  key: 32,
  client: 64,
  clientMap: 128,
  write: 456,
  edit: 96,
  change: 280,
  record: 320,
} as const;

/** The memory to reserve for a write. With many keys, the changes that queries derive from it take more than the write itself. */
export function bytesOfWrite({ edits }: ConfigWrite): number {
  return Math.max(BYTES.write + edits.length * BYTES.edit, edits.length * BYTES.change);
}

export function textOfWrite(write: ConfigWrite): number {
  const lengthWithoutEdits = senderTextLength(write) + textLength(write.resource.name, write.errorMessage, write.forwarder);
  return write.edits.reduce((sum, { key, value }) => sum + textLength(key, value), lengthWithoutEdits);
}
