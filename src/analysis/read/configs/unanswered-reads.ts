import type { UnansweredRead } from '../../../configs/messages/facts.ts';
import type { Handler } from '../handler.ts';
import { resourceKeyOf, resourceOf } from './config-resources.ts';

/** Beyond this, the oldest are dropped, since their clients have most likely asked again. */
const MAX_READS = 1024;

/**
 * Keeps the last unanswered read of each resource at each server in `reads`. A response that is missing at the end of a connection leaves
 * no gap in the TCP stream, so no diagnostic reports it.
 */
export function unansweredReads(reads: Map<string, UnansweredRead>, selectsKey: (key: string) => boolean): Handler {
  return {
    DescribeConfigs({ requestBody, request, decoded }) {
      if (decoded.exchange.response !== null) return;

      for (const requested of requestBody?.resources ?? []) {
        const key = requested.configurationKeys?.length ? requested.configurationKeys.find(selectsKey) : null;
        if (key === undefined) continue;

        const id = `${request.server.address} ${resourceKeyOf(requested)}`;
        reads.delete(id);
        reads.set(id, { resource: resourceOf(requested), key, request });
        if (reads.size > MAX_READS) reads.delete(reads.keys().next().value as string);
      }
    },
  };
}
