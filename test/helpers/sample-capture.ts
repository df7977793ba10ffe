import { goldenFrames } from './golden-frames.ts';
import { type Conversation, type PcapOptions, pcapFile, tcpConversation } from './packets.ts';

/** The offset of the correlation id in a request frame and in a response frame. */
const CORRELATION_OFFSETS = { request: 8, response: 4 } as const;

type Message = Conversation['messages'][number];

/** A DescribeConfigs frame of version 4 with this correlation id: topic "t", client id "adm", config "k" = "v". */
export function sampleFrame(side: 'request' | 'response', correlationId: number): Uint8Array {
  const golden = goldenFrames.find((frame) => frame.side === side && frame.version === 4);
  if (golden === undefined) throw new Error(`no golden ${side}`);
  const bytes = Uint8Array.from(golden.bytes);
  new DataView(bytes.buffer).setInt32(CORRELATION_OFFSETS[side], correlationId);
  return bytes;
}

/** Returns alternating requests and responses, with correlation ids starting at 1. */
export function sampleMessages(exchanges: number): Message[] {
  return Array.from({ length: exchanges }, (_, index): Message[] => [
    { from: 'client', bytes: sampleFrame('request', index + 1) },
    { from: 'server', bytes: sampleFrame('response', index + 1) },
  ]).flat();
}

/** Builds a capture of one complete connection from 192.0.2.1:51234 to 192.0.2.2:9092 with that many DescribeConfigs exchanges. */
export function sampleCapture(exchanges: number, options: PcapOptions = {}): Uint8Array {
  return pcapFile(tcpConversation({ messages: sampleMessages(exchanges) }), options);
}

/**
 * Like {@link sampleCapture}, but the host redirects the connection, as it does for a service mesh sidecar. Requests go to 127.0.0.1:15001,
 * and responses come from 192.0.2.2:9092.
 */
export function redirectedCapture(exchanges: number): Uint8Array {
  const messages = sampleMessages(exchanges);
  const sent = tcpConversation({ messages, server: { address: '127.0.0.1', port: 15001 } });
  const asked = tcpConversation({ messages });
  const isFromClient = (frame: Uint8Array) => frame.subarray(26, 30).join('.') === '192.0.2.1';
  return pcapFile(sent.map((frame, index) => (isFromClient(frame) ? frame : (asked[index] as Uint8Array))));
}

/** Builds a capture that ends before the response to the last request, with the connection still open. */
export function openCapture(exchanges: number): Uint8Array {
  return pcapFile(tcpConversation({ messages: sampleMessages(exchanges).slice(0, -1), close: false }));
}
