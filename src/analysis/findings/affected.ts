import type { LinkedFinding } from './link.ts';
import type { About } from './rule.ts';

/** The topics or brokers whose fault affects everyone who uses them, including clients and groups that the finding doesn't name. */
export function affectedIn({ rule: { code }, finding: { about } }: LinkedFinding): Pick<About, 'topics' | 'brokers'> {
  if (code === 'records-lost' || code === 'topic-replaced') return { topics: about.topics ?? [] };
  return code === 'broker-stopped' || code === 'broker-unresponsive' ? { brokers: about.brokers ?? [] } : {};
}
