// The actions of an IAM policy that stand for ACLs on Amazon MSK ("Actions defined by Apache Kafka APIs for Amazon MSK clusters" in AWS's
// Service Authorization Reference).

import type { AclResourceType, RequiredAcl } from './required-acls.ts';

/** The action for each operation, followed by those that it depends on for the same resource. Unlike an ACL, no action implies another. */
const ACTIONS: Readonly<Record<AclResourceType, Readonly<Record<string, readonly string[]>>>> = {
  TOPIC: {
    READ: ['ReadData', 'DescribeTopic'],
    WRITE: ['WriteData', 'DescribeTopic'],
    CREATE: ['CreateTopic'],
    DELETE: ['DeleteTopic', 'DescribeTopic'],
    ALTER: ['AlterTopic', 'DescribeTopic'],
    DESCRIBE: ['DescribeTopic'],
    ALTER_CONFIGS: ['AlterTopicDynamicConfiguration', 'DescribeTopicDynamicConfiguration'],
    DESCRIBE_CONFIGS: ['DescribeTopicDynamicConfiguration'],
  },
  GROUP: {
    READ: ['AlterGroup', 'DescribeGroup'],
    DELETE: ['DeleteGroup', 'DescribeGroup'],
    DESCRIBE: ['DescribeGroup'],
  },
  CLUSTER: {
    ALTER: ['AlterCluster', 'DescribeCluster'],
    DESCRIBE: ['DescribeCluster'],
    ALTER_CONFIGS: ['AlterClusterDynamicConfiguration', 'DescribeClusterDynamicConfiguration'],
    DESCRIBE_CONFIGS: ['DescribeClusterDynamicConfiguration'],
    IDEMPOTENT_WRITE: ['WriteDataIdempotently'],
  },
  TRANSACTIONAL_ID: {
    WRITE: ['AlterTransactionalId', 'DescribeTransactionalId'],
    DESCRIBE: ['DescribeTransactionalId'],
  },
  USER: {},
};

/** Empty if AWS lists no action for the ACL. */
export function iamActionsFor({ operation, resourceType }: RequiredAcl): string[] {
  return (ACTIONS[resourceType][operation] ?? []).map((action) => `kafka-cluster:${action}`);
}
