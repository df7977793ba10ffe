import type { KeyDocsTable } from './key-docs.ts';

/** KIP-714: `ClientMetricsConfigs` */
export const clientMetricsKeyDocs: KeyDocsTable = {
  metrics: {
    text: 'Which metrics the clients of this subscription send to the brokers, by the beginnings of their names.',
    dependsOn: ['match', 'producer:enable.metrics.push', 'consumer:enable.metrics.push'],
  },
  match: {
    text: 'Which clients this subscription applies to, by patterns for their id, software or address. If empty, it applies to all.',
  },
  'interval.ms': {
    text: 'How often the clients of this subscription send their metrics to a broker.',
    dependsOn: ['metrics', 'match'],
  },
};
