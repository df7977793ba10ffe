import { groupByFields } from '../../../base/collections.ts';
import type { ConfigWrite } from '../../../configs/messages/facts.ts';
import { isAccepted } from '../../../configs/messages/writes.ts';
import { ALTER_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { literal, message } from '../../../wording/message.ts';
import { evidenceOfRequests } from '../../findings/evidence.ts';
import type { Rule } from '../../findings/rule.ts';
import { senderKeyOf } from '../../inference/configs/change-events.ts';
import { hasKnownOverrides } from '../../inference/configs/redundant-writes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { writeFinding } from '../../wording/configs/change-finding.ts';
import { replacementAction } from '../../wording/configs/config-changes.ts';
import { resourcesInShort } from '../../wording/configs/config-names.ts';

export const configsReplaced: Rule = {
  code: 'configs-replaced',
  docs: {
    title: 'All configs replaced by AlterConfigs',
    what: 'An AlterConfigs request replaced all configs of a resource, and the capture does not show which overrides it had before.',
    routineWhen: 'The resource had no other overrides, or the client holds the whole desired state.',
    action: 'Compare the configs with what they should be, and move the client to IncrementalAlterConfigs (KIP-339).',
  },
  *find(model) {
    const bySenderAndKeys = groupByFields(replacementsOfUnknownOverrides(model), (write) => [
      senderKeyOf(model, { server: write.server, resource: write.resource, madeBy: write }),
      keysOf(write),
    ]);

    for (const writes of bySenderAndKeys) {
      const [first] = writes;
      yield {
        ...writeFinding(model, writes, keysOf(first)),
        title: message`AlterConfigs replaced all configs of ${resourcesInShort(writes)}`,
        text: [
          message`${say.actor(first)} ${replacementAction(writes, first.edits)}`,
          literal('that API replaces all configs, so any other override went back to the default'),
          literal('the capture does not show which overrides existed'),
        ],
        evidence: evidenceOfRequests(first),
      };
    }
  },
};

function replacementsOfUnknownOverrides(model: Model): ConfigWrite[] {
  // The writes that are known to have removed an override belong to configs-reset.
  const resets = model.configs.changes().filter(({ op }) => op === 'RESET');
  const resettingWrites = new Set(resets.map(({ madeBy }) => madeBy));

  const replacements = model.configs.writes().filter((write) => write.apiKey === ALTER_CONFIGS && isAccepted(write));
  return replacements.filter((write) => !resettingWrites.has(write) && !hasKnownOverrides(write, model));
}

function keysOf({ edits }: ConfigWrite): string[] {
  return edits.map(({ key }) => key);
}
