import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { aboutChanges, authorMessage, repeatsAction, repeatsAmong } from './shared/config-changes.ts';

export const changeRedundant: Rule = {
  code: 'change-redundant',
  docs: {
    what: 'A client set configs to the values that they already had, or deleted overrides that did not exist.',
    routineWhen: "A reconciler writes its desired state in every round, or a keystore's path is set again to make a broker reload it.",
    action:
      'If it fills the audit log, make the client compare before it writes. If a change was intended, check the resource and the key.',
  },
  *find(cluster) {
    for (const changes of repeatsAmong(cluster.configs.changes(), cluster))
      yield { ...aboutChanges(cluster, changes), message: message`${authorMessage(changes[0])} ${repeatsAction(changes)}` };
  },
};
