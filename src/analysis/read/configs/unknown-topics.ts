import { MAX_TOPIC_NAMES } from '../../../limits.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Handler } from '../handler.ts';
import { resourceOf } from './config-resources.ts';
import { wholeResults } from './whole-results.ts';

const UNKNOWN_TOPIC_OR_PARTITION = 3;

/**
 * Keeps in `topics` the last DescribeConfigs request to which a broker answered that it has no topic of a name. Beyond the limit, a topic
 * only counts as not described.
 */
export function unknownTopics(topics: Map<string, RequestInfo>): Handler {
  return {
    readsLoneResponses: true,
    DescribeConfigs({ request, decoded }) {
      if (decoded.response === null) return;

      for (const result of wholeResults(decoded.response)) {
        if (result.errorCode !== UNKNOWN_TOPIC_OR_PARTITION) continue;
        const { type, name } = resourceOf(result);
        if (type === TOPIC && topics.size < MAX_TOPIC_NAMES) topics.set(name, request);
      }
    },
  };
}
