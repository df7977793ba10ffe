import { groupByFields } from '../../../base/collections.ts';
import type { ConfigWrite } from '../../../configs/facts.ts';
import { isAccepted } from '../../../configs/writes.ts';
import { ALTER_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { literal, message } from '../../../wording/message.ts';
import { requestsLike } from '../../findings/evidence.ts';
import type { Rule } from '../../findings/rule.ts';
import { replacementAction, resourcesInShort } from '../../findings/wording/config-changes.ts';
import { senderKeyOf } from '../../inference/configs/batches.ts';
import { hasKnownOverrides } from '../../inference/configs/redundant-writes.ts';
import * as say from '../../wording/say.ts';
import { writeFinding } from './shared/change-finding.ts';

export const configsReplaced: Rule = {
  code: 'configs-replaced',
  docs: {
    title: 'All configs replaced by AlterConfigs',
    what: 'An AlterConfigs request replaced all configs of a resource, and the capture does not show which overrides it had before.',
    routineWhen: 'The resource had no other overrides, or the client holds the whole desired state.',
    action: 'Compare the configs with what they should be, and move the client to IncrementalAlterConfigs (KIP-339).',
  },
  *find(model) {
    const resetting = new Set(model.configs.changes().flatMap(({ op, by }) => (op === 'RESET' ? [by] : [])));
    const isBlind = (write: ConfigWrite) => !resetting.has(write) && !hasKnownOverrides(write, model);
    const blind = model.configs.writes().filter((write) => write.apiKey === ALTER_CONFIGS && isAccepted(write) && isBlind(write));
    const keysOf = ({ edits }: ConfigWrite) => edits.map(({ key }) => key);
    for (const writes of groupByFields(blind, (by) => [senderKeyOf(model, { ...by, by }), by.principal, keysOf(by)])) {
      const [first] = writes;
      yield {
        ...writeFinding(model, writes, keysOf(first)),
        title: message`AlterConfigs replaced all configs of ${resourcesInShort(writes)}`,
        text: [
          message`${say.actor(first)} ${replacementAction(writes, first.edits)}`,
          literal('that API replaces all configs, so any other override went back to the default'),
          literal('the capture does not show which overrides existed'),
        ],
        evidence: requestsLike(first),
      };
    }
  },
};
