// The command lines of kafka-configs for quotas that kafka-dissect prints. kafka-commands.ts says how to use them.

import { KAFKA_COMMANDS, type KafkaCommand, kafkaCommand } from './kafka-commands.ts';
import type { QuotaEntity, QuotaTarget } from './quotas.ts';

const ALTER = 'kafka-configs --bootstrap-server BROKER --alter';

/** The entity has a user, a client id or both. The key must be one of `quotaKeys`, and never text from a capture. */
export function setQuotaCommand({ entity, key }: QuotaTarget, value: number | 'RATE'): KafkaCommand {
  return kafkaCommand(`${ALTER} ${entityOptions(entity)} --add-config ${key}=${value}`);
}

export function deleteQuotaCommand({ entity, key }: QuotaTarget): KafkaCommand {
  return kafkaCommand(`${ALTER} ${entityOptions(entity)} --delete-config ${key}`);
}

/** Lists the quotas of all entities with the same types. The tool's filter is strict, so no single command lists all quotas. */
export function listQuotasCommand(entity: QuotaEntity): KafkaCommand {
  if (entity.length > 1) return KAFKA_COMMANDS.describeUserClientQuotas;
  return entity[0]?.type === 'user' ? KAFKA_COMMANDS.describeUsers : KAFKA_COMMANDS.describeClientQuotas;
}

function entityOptions(entity: QuotaEntity): string {
  const options = entity.map(({ type, name }) => {
    if (type === 'user') return name === null ? '--user-defaults' : '--user USER';
    return name === null ? '--client-defaults' : '--client CLIENT_ID';
  });
  return options.join(' ');
}
