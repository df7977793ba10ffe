// The command lines of kafka-acls that kafka-dissect prints. kafka-commands.ts says how to use them.

import { type Acl, WILDCARD } from './acls.ts';
import { type KafkaCommand, kafkaCommand } from './kafka-commands.ts';
import type { AclResourceType } from './required-acls.ts';

const KAFKA_ACLS = 'kafka-acls --bootstrap-server BROKER';

const ACL_RESOURCE_OPTIONS: Readonly<Record<AclResourceType, string>> = {
  TOPIC: '--topic TOPIC',
  GROUP: '--group GROUP',
  CLUSTER: '--cluster',
  TRANSACTIONAL_ID: '--transactional-id TRANSACTIONAL_ID',
  USER: '--user-principal User:OWNER',
};

/** What decides which options a command has. `operation` is the name of an ACL operation, such as DESCRIBE_CONFIGS. */
type AclShape = Pick<Acl, 'permission' | 'host' | 'operation' | 'isPrefixed'>;

/** Creates exactly this ACL. Its principal, host and name are placeholders. */
export function addAclCommand(acl: AclShape, resourceType: AclResourceType): KafkaCommand {
  return kafkaCommand(`${KAFKA_ACLS} --add ${aclOptions(acl, resourceType)}`);
}

/** Without `--force`, the tool asks for a confirmation, and would read the next pasted line as the answer. */
export function removeAclCommand(acl: AclShape, resourceType: AclResourceType): KafkaCommand {
  return kafkaCommand(`${KAFKA_ACLS} --remove --force ${aclOptions(acl, resourceType)}`);
}

function aclOptions({ permission, host, operation, isPrefixed }: AclShape, resourceType: AclResourceType): string {
  const prefix = permission === 'DENY' ? '--deny' : '--allow';
  const options = [`${prefix}-principal User:NAME`];
  if (host !== WILDCARD) options.push(`${prefix}-host HOST`);

  options.push(`--operation ${operationArgument(operation)}`, ACL_RESOURCE_OPTIONS[resourceType]);
  if (isPrefixed) options.push('--resource-pattern-type prefixed');
  return options.join(' ');
}

/** Lists the ACLs that apply to a resource, including those with a wildcard or a prefix. */
export function listAclsCommand(resourceType: AclResourceType): KafkaCommand {
  // The cluster has no such patterns, and with a pattern type the tool ignores --cluster (`AclCommand.getResourceFilter`).
  if (resourceType === 'CLUSTER') return kafkaCommand(`${KAFKA_ACLS} --list --cluster`);
  return kafkaCommand(`${KAFKA_ACLS} --list --resource-pattern-type match ${ACL_RESOURCE_OPTIONS[resourceType]}`);
}

/** kafka-acls prints DESCRIBE_CONFIGS, but accepts the name only without its underscore (`SecurityUtils.operation`). */
export function operationArgument(operation: string): string {
  if (!operation.includes('_')) return operation;

  const words = operation.split('_');
  return words.map((word) => word.charAt(0) + word.slice(1).toLowerCase()).join('');
}
