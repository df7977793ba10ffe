import type { NotableTopicsRow } from '../../contract/notable-topics-row.ts';
import type { Cluster } from '../model/cluster.ts';
import { rules } from '../rules/index.ts';

/** A finding about more topics than this, such as a change to all of them, singles out none. */
const MAX_TOPICS = 50;

/** The topics of all findings in the capture, whatever the filter. Needs all readers. */
export function notableTopicsRow(cluster: Cluster): NotableTopicsRow {
  const lists = rules.flatMap((rule) => Array.from(rule.find(cluster), ({ about }) => [...new Set(about?.topics)]));
  const topics = lists.filter(({ length }) => length <= MAX_TOPICS).flat();
  return { type: 'notable-topics', topics: [...new Set(topics.map(({ name }) => name))] };
}
