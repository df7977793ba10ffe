import { SMALL_JAVA } from './broker.ts';
import { RELEASE } from './cluster/cluster.ts';
import { mavenLibraries } from './libraries.ts';
import { Running } from './running.ts';

/** The class that each script in Kafka's bin/ starts. */
const MAIN_CLASSES: Readonly<Record<string, string>> = {
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-configs': 'kafka.admin.ConfigCommand',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-dump-log': 'org.apache.kafka.tools.DumpLogSegments',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-groups': 'org.apache.kafka.tools.GroupsCommand',
  'kafka-log-dirs': 'org.apache.kafka.tools.LogDirsCommand',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  'kafka-reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'kafka-storage': 'kafka.tools.StorageTool',
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-transactions': 'org.apache.kafka.tools.TransactionsCommand',
};
const OFFLINE_TOOLS = ['kafka-dump-log', 'kafka-storage'];

/** Runs a command line of Kafka's tools, and returns its output. The connection option is appended unless the line has it. */
export async function runKafkaTool(bootstrap: string, [tool = '', ...words]: readonly string[]): Promise<string> {
  const needsConnection = !OFFLINE_TOOLS.includes(tool) && !words.includes('--bootstrap-server');
  const connection = needsConnection ? ['--bootstrap-server', bootstrap] : [];

  const libraries = mavenLibraries(
    `kafka-tools-${RELEASE}`,
    `org.apache.kafka:kafka-tools:${RELEASE}`,
    `org.apache.kafka:kafka_2.13:${RELEASE}`,
  );
  const running = new Running('java', [...SMALL_JAVA, '-cp', libraries, MAIN_CLASSES[tool] ?? tool, ...words, ...connection]);
  let output = '';
  running.keepStdout().child.stdout?.on('data', (text: string) => {
    output += text;
  });
  await running.succeeded();
  return output.trim();
}
