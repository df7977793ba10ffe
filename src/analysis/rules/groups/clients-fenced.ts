import { grouped, sumOf, unique } from '../../../printed/grouped.ts';
import { message, messageText } from '../../../printed/message.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { lines } from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';

export const clientsFenced: Rule = {
  code: 'clients-fenced',
  docs: {
    what: 'Several clients use one transactional.id or group.instance.id. Only one may, so the broker fences the others.',
    routineWhen: 'It happens once, when a new instance replaces one that is still shutting down.',
    action: 'Give each instance an id of its own, or stop the duplicate.',
  },
  *find({ exclusiveIds }) {
    for (const fencings of grouped(exclusiveIds.fencings.values(), ({ group, id }) => [group, id])) {
      const [{ group, id, origin }] = fencings;
      const clients = [...new Set(fencings.flatMap((each) => [each.origin.client, each.rival.client]))];
      const names = say.listed(clients.map((client) => message`${say.clientId(client.id)} (${say.host(client.host)})`));
      const who = clients.length === 1 ? message`Several instances of ${names}` : names;
      const shared =
        group === null
          ? message`transactional.id ${say.quoted(id)}`
          : message`group.instance.id ${say.quoted(id)} in group ${say.groupName(group)}`;
      const count = sumOf(fencings, (each) => each.count);
      const fenced = say.listed(fencings.map((each) => say.clientId(each.origin.client.id)));
      yield {
        message: message`${who} use the same ${shared}: the broker fenced ${fenced}, and refused ${say.counted(count, 'request')}`,
        count,
        ...spanOf(fencings.flatMap((each) => [each.origin.last, each.last])),
        ...sentBy(origin),
        see: lines('all', ...unique(fencings, ({ errorCode }) => messageText(say.error(errorCode))).map((name) => ['--error', name])),
        harm: { kind: 'failed', count },
        subjects: fencings.map((each) => each.origin.client),
      };
    }
  },
};
