import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { UNKNOWN_TOPIC } from '../../../schema/error-codes.ts';
import { aboutResource, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { creations } from './shared/hints.ts';

/** A topic that appears later was created in another way. */
const CREATION_MILLIS = 10_000;

export const topicByAsking: Rule = {
  code: 'topic-by-asking',
  docs: {
    what: 'A topic was missing, and existed seconds after a Metadata request that allowed the broker to create it.',
    routineWhen: 'The cluster relies on auto.create.topics.enable.',
    action: "Check the topic's name for a typo. It has the brokers' default partitions and configs.",
  },
  *find(cluster) {
    const created = cluster.errors.all().filter(({ origin, code, details, resource, first, recovered }) => {
      if (code !== UNKNOWN_TOPIC || !details.mayCreate || resource === null || creations(cluster).has(resource.name)) return false;
      const millis = elapsed(first, recovered ?? cluster.topics.partition(resource.name, 0, origin.server)?.since ?? null);
      return millis >= 0 && millis < CREATION_MILLIS;
    });
    const firstAskers = grouped(created, ({ resource }) => resource).map(([first]) => first);
    for (const group of grouped(firstAskers, ({ origin }) => origin.client.id)) {
      const [{ origin, resource }] = group;
      yield {
        message: message`${say.sender(origin)} auto-created topic ${say.listed(group.map((each) => say.topicName(each.resource?.name ?? '')))} by asking for its metadata, most likely (auto.create.topics.enable)`,
        count: group.length,
        ...spanOf(group.map(({ first }) => first)),
        ...sentBy(origin),
        ...(resource && aboutResource(resource)),
        see: see.lines('Metadata', see.byClient(origin.client.id)),
      };
    }
  },
};
