import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { ALTER_CONFIGS } from '../../../schema/api-keys.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { isAccepted } from '../../model/configs/causes.ts';
import { aboutChanges, hasKnownOverrides, keysMessage, resourcesMessage } from './shared/config-changes.ts';

export const configsReplaced: Rule = {
  code: 'configs-replaced',
  docs: {
    what: 'An AlterConfigs request replaced all configs of a resource, and the capture does not show which overrides it had before.',
    routineWhen: 'The resource had no other overrides, or the client holds the whole desired state.',
    action: 'Compare the configs with what they should be, and move the client to IncrementalAlterConfigs (KIP-339).',
  },
  *find(cluster) {
    const resetting = new Set(cluster.configs.changes().flatMap(({ op, by }) => (op === 'RESET' ? [by] : [])));
    const blind = cluster.configs
      .writes()
      .filter(
        (write) => write.apiKey === ALTER_CONFIGS && isAccepted(write) && !resetting.has(write) && !hasKnownOverrides(write, cluster),
      );
    for (const writes of grouped(blind, ({ client, principal, resource, edits }) => [
      client.serial,
      principal,
      resource.type,
      edits.map(({ key }) => key),
    ])) {
      const [first] = writes;
      const named = first.edits.length === 0 ? message`no configs` : message`only ${keysMessage(first.edits)}`;
      yield {
        ...aboutChanges(
          cluster,
          writes.map((by) => ({ by, resource: by.resource, key: '', at: by.first, server: by.server })),
        ),
        message: message`${say.sender(first)} replaced all configs of ${resourcesMessage(writes)}: its AlterConfigs named ${named}, so any other override is back to the default`,
        see: first.forwardedIn === first.first ? see.lines('Envelope') : see.lines('AlterConfigs', see.byClient(first.client.id)),
      };
    }
  },
};
