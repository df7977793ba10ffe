import { Dissection } from '../../src/dissection/dissection.ts';
import { MAX_FRAME_BYTES } from '../../src/limits.ts';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { apiFacts } from '../../src/protocol/schema/api-keys.ts';
import { frame, type Raw, type ScriptedExchange } from './lab.ts';

// Makes the traffic of a Kafka that is newer than the schemas.

/** Of the version's low byte in a request, from its size prefix. */
const VERSION_OFFSET = 7;
/** One tagged field: tag 0, with the 16 bytes of the client's instance id (KIP-1313). */
const HEADER_TAGS = [1, 0, 16, ...Buffer.alloc(16, 0xa7)];

/** Replaces `removed` bytes of a frame, and corrects its size prefix. A negative offset counts from the end. */
export function spliced(bytes: Uint8Array, offset: number, removed: number, inserted: Iterable<number>): Buffer {
  const changed = Buffer.from([...bytes].toSpliced(offset, removed, ...inserted));
  changed.writeInt32BE(changed.length - 4);
  return changed;
}

/** The frames of an exchange in a flexible version, as if it had the next version and that had only added a field to the request header. */
export function inNextVersion({ api, version, at, request, response, correlationId = 7 }: ScriptedExchange): [Raw, Raw] {
  const header = { correlationId, clientId: 'tool' };
  const sent = spliced(frame(api, version, 'request', header, request), 14 + header.clientId.length, 1, HEADER_TAGS);
  sent[VERSION_OFFSET] = version + 1;
  return [
    { from: 'client', at, bytes: sent },
    { from: 'server', at: at + 0.001, bytes: frame(api, version, 'response', header, response ?? {}) },
  ];
}

/** The segments of a recording, in which each request with the newest known version of its API has the next version. */
export async function withRaisedVersions(path: string, segments: readonly Segment[]): Promise<Segment[]> {
  const versionsAt = new Map<number, number>();
  const dissection = new Dissection(
    { captures: [path], maxFrameBytes: MAX_FRAME_BYTES, apis: 'all' },
    {
      exchange({ exchange: { apiKey, apiVersion, request }, status, request: message }) {
        // Bytes after a request's body are tolerated only in a known version.
        const isExact = status !== 'complete' || message?.trailingBytes === 0;
        if (request?.seq != null && isExact && apiVersion === apiFacts(apiKey)?.lastVersion)
          versionsAt.set((request.seq + VERSION_OFFSET) | 0, apiVersion);
      },
    },
    { report() {} },
  );
  await dissection.run();

  // By sequence number, which also finds the retransmissions.
  return segments.map((segment) => ({
    ...segment,
    bytes: segment.bytes.map((byte, index) => (versionsAt.get((segment.seq + index) | 0) === byte ? byte + 1 : byte)),
  }));
}
