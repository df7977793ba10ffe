import { groupBy, groupByFields, sumOf } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import type { ClientService } from '../../../names/services.ts';
import { trafficAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { listOf, name, type ShortenableList, topicName, unshortened } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';

interface ServiceSummary {
  readonly clients: readonly Client[];
  readonly groups: ShortenableList | null;
  readonly writtenTopic: Message | null;
  readonly readTopic: Message | null;
}

/** The applications that share a generic client id, each with its groups, main topics and hosts. */
export function serviceSection(facts: ScopeFacts, services: readonly ClientService<Client>[]): Section {
  const summaries = services.map((service) => summaryOf(facts, service));
  // A service is the clients of one application. Two services share a row if all their cells but the hosts would be the same.
  const rows = groupByFields(summaries, ({ groups, writtenTopic, readTopic }) => [unshortened(groups), writtenTopic, readTopic]).map(
    (equalServices) => ({ ...equalServices[0], clients: equalServices.flatMap(({ clients }) => clients) }),
  );

  return table(
    facts,
    'Services that share this id',
    rows,
    [
      { heading: 'group', of: ({ groups }) => groups },
      { heading: 'writes most to', of: ({ writtenTopic }) => writtenTopic },
      { heading: 'reads most from', of: ({ readTopic }) => readTopic },
      { heading: 'hosts', of: ({ clients }) => listOf(clients.map(({ host }) => say.host(host))) },
    ],
    {
      note: literal('those with the same groups and main topics share a row'),
      prose: true,
      weightOf: ({ clients }) => clients.length,
    },
  );
}

function summaryOf(facts: ScopeFacts, { clients }: ClientService<Client>): ServiceSummary {
  const traffic = clients.flatMap((client) => trafficAbout(facts, [client]));
  const groups = traffic.flatMap((each) => facts.groupsOf(each));
  return {
    clients,
    groups: listOf(groups.map(({ id }) => name('group', id))),
    writtenTopic: mainTopicName(traffic, 'producer'),
    readTopic: mainTopicName(traffic, 'consumer'),
  };
}

/** The topic with the most records. */
function mainTopicName(traffic: readonly ClientTopicTraffic[], role: ClientTopicTraffic['role']): Message | null {
  const activeTraffic = traffic.filter((each) => each.role === role && each.records > 0);
  const byTopic = groupBy(activeTraffic, ({ topic }) => topic);
  const totals = Array.from(byTopic, ([topic, topicTraffic]) => ({ topic, records: sumOf(topicTraffic, ({ records }) => records) }));

  const [largest] = totals.sort((one, other) => other.records - one.records);
  return largest ? topicName(largest.topic) : null;
}
