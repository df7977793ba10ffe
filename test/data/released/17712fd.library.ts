// A program written against the library as 17712fd offered it: it must go on compiling in strict mode, and printing the same.
import {
  summary, trace,
  type FindingCode, type PathDirectionMembers, type PathFaultKind, type PathRow, type RebalanceMember, type RebalanceRow, type StepRow, type TopicDeletion, type TraceSettings,
} from 'kafka-dissect';

export type Everything = PathDirectionMembers | PathFaultKind | PathRow | RebalanceMember | RebalanceRow | StepRow | TopicDeletion;
export const codes: FindingCode[] = [
  'assignment-mismatch', 'topic-differs', 'config-overridden', 'clock-offset', 'closed-after-handshake', 'commit-too-low', 'connection-churn', 'connection-limit',
  'fetching-stopped', 'nagle-delay', 'packet-loss', 'producer-stopped', 'rebalance-slow', 'records-duplicated', 'reset-in-transit', 'timestamps-skewed',
  'window-limited', 'zero-window',
];

const cluster = 'test/data/released/captures/cluster/max-message-bytes.pcap.gz';
const settings: TraceSettings = { apis: ['IncrementalAlterConfigs'], filter: { topic: 'documents' } };
for await (const step of await trace(cluster, settings)) if (step.apiName !== null) console.log(step.firstTime, step.clientId, step.apiName, step.count);
for (const row of await summary('test/data/network/loss-at-client.pcap.gz')) if (row.type === 'path') console.log(row.client, row.server, row.faults.join());
console.log(JSON.stringify(await summary(cluster, { redact: 'key', filter: { error: true } })).includes('documents'));
