// A program written against the library as 126b096 offered it: it must go on compiling in strict mode, and printing the same.
import {
  type BrokerRow,
  type DescribeRow,
  type DescribeSettings,
  describe,
  type FindingCode,
  type LastValueRow,
  type ReplicaRow,
  type TimestampType,
} from 'kafka-dissect';

export type Everything = BrokerRow | DescribeRow | DescribeSettings | LastValueRow | ReplicaRow | TimestampType;
export const codes: FindingCode[] = ['records-lost'];

const capture = 'test/data/findings/acknowledged-then-lost.pcap.gz';
for (const row of await describe(capture, { filter: { topic: 'meter-readings' } })) {
  if (row.type === 'partition') console.log(row.topic, row.partition, row.leader, row.replicas?.join(), row.recordsLost);
}
