import type { ConfigChange } from '../../../../configs/levels/change.ts';
import { configKey } from '../../../../protocol/schema/config-keys.ts';
import { GROUP } from '../../../../protocol/schema/enums.ts';
import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import { fillPlaceholders } from '../../../../wording/filled-commands.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Finding } from '../../../findings/rule.ts';
import { alterations } from '../../../inference/configs/alterations.ts';
import { type GroupProtocol, type ProtocolMismatch, protocolMismatchAfter } from '../../../inference/groups/ignored-configs.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { changeFinding } from '../../../wording/configs/change-finding.ts';
import { changeMessage } from '../../../wording/configs/config-changes.ts';
import { setGroupConfigCommand } from '../../../wording/configs/config-commands.ts';
import { keysInShort, resourcesInShort } from '../../../wording/configs/config-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';

/** What a consumer sets itself, by the part of a group config that follows its prefix. */
const CONSUMER_SETTINGS: ReadonlyMap<string, readonly GroupProtocol[]> = new Map([
  ['session.timeout.ms', ['classic']],
  ['heartbeat.interval.ms', ['classic']],
  ['auto.offset.reset', ['classic', 'consumer', 'streams']],
  ['isolation.level', ['classic', 'consumer', 'streams']],
]);

/** Group configs that were set for another protocol than the group's. They are notices, since they may prepare a migration. */
export function ignoredGroupConfigFindings(model: Model): Finding[] {
  return alterations(model).flatMap((change) => {
    const mismatch = protocolMismatchAfter(model, change);
    return mismatch === null ? [] : findingOf(model, change, mismatch);
  });
}

function findingOf(model: Model, change: ConfigChange, { ofKey, ofMembers }: ProtocolMismatch): Finding {
  const removal = fillPlaceholders([KAFKA_COMMANDS.deleteGroupOverride], { group: change.resource.name, deletedKeys: [change.key] });
  const remove = message`unless the group is moving to the ${ofKey} protocol, remove the override (${removal})`;
  const replacement = replacementAdvice(change, ofMembers);

  return {
    ...changeFinding(model, [change]),
    configChanges: [change],
    title: message`setting ${keysInShort([change])} on ${resourcesInShort([change])} had no effect on its members`,
    cause: message`the members seen use the ${ofMembers} protocol, and this key is only for the ${ofKey} protocol`,
    seen: [changeMessage(change)],
    action: replacement === null ? remove : joinSentences(replacement, remove),
  };
}

/** Null if the members' protocol has no such setting. */
function replacementAdvice({ resource, key, to }: ConfigChange, protocol: GroupProtocol): Message | null {
  const setting = key.slice(key.indexOf('.') + 1);
  if (CONSUMER_SETTINGS.get(setting)?.includes(protocol)) return message`set ${say.configKey(setting)} in the group's clients instead`;

  const groupKey = `${protocol}.${setting}`;
  if (configKey(GROUP, groupKey) === undefined || to.value === null) return null;
  return message`set ${say.configKey(groupKey)} instead (${setGroupConfigCommand(resource.name, groupKey, to.value)})`;
}
