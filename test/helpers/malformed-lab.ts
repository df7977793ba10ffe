import type { MessageSide } from '../../src/protocol/schema/schemas.ts';
import { frame, type Raw, type ScriptedExchange } from './lab.ts';

type Change = (frame: Uint8Array) => Uint8Array;

/** The frames of an exchange, of which one is changed. */
export function withChanged(
  side: MessageSide,
  change: Change,
  { api, version, at, request, response, correlationId = 7 }: ScriptedExchange,
): Raw[] {
  const header = { correlationId, clientId: 'tool' };
  const changed = (each: MessageSide, bytes: Uint8Array) => (each === side ? change(bytes) : bytes);
  const sent: Raw = { from: 'client', at, bytes: changed('request', frame(api, version, 'request', header, request)) };
  if (response === null) return [sent];
  return [sent, { from: 'server', at: at + 0.001, bytes: changed('response', frame(api, version, 'response', header, response)) }];
}

/** Appends zeros to a frame, or removes its end if `count` is negative, and corrects its size prefix. */
export function resizedBy(count: number): Change {
  return (bytes) => {
    const resized = Buffer.alloc(bytes.length + count);
    resized.set(bytes.subarray(0, resized.length));
    resized.writeInt32BE(resized.length - 4);
    return resized;
  };
}

/** Changes only the size prefix. */
export function withSizePrefix(sizeOf: (size: number) => number): Change {
  return (bytes) => {
    const changed = Buffer.from(bytes);
    changed.writeInt32BE(sizeOf(bytes.length - 4));
    return changed;
  };
}
