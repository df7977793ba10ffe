import { grouped, maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed } from '../../instants.ts';
import { aboutChanges, authorMessage, keysMessage, resourcesMessage } from './shared/config-changes.ts';
import { conflictingWrites } from './shared/config-harm.ts';

export const changeUndone: Rule = {
  code: 'change-undone',
  docs: {
    what: 'Two clients keep overwriting the same config, each with its own value.',
    routineWhen: 'Two scheduled jobs are meant to switch the value back and forth.',
    action: 'One of them is likely a reconciler, such as a Kubernetes operator or Terraform: change the value in its desired state.',
  },
  *find(cluster) {
    for (const group of grouped(conflictingWrites(cluster), ([one, other]) => [
      one.by?.client.serial,
      other?.by?.client.serial,
      one.resource.type,
    ])) {
      const [one, other = one] = group[0];
      const changes = group.flat();
      const count = maxOf(group, ({ length }) => Math.floor(length / 2));
      const what = message`${keysMessage(changes)} of ${resourcesMessage(changes)}`;
      yield {
        ...aboutChanges(cluster, changes),
        count,
        message: message`${authorMessage(other)} undoes what ${authorMessage(one)} sets, ${say.times(count)}, first after ${say.duration(elapsed(one.at, other.at))}: ${what}`,
        harm: { kind: 'failed', count },
      };
    }
  },
};
