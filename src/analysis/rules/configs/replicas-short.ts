import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { TOPIC } from '../../../schema/enums.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';
import { valueMessage } from './shared/config-changes.ts';
import { sourcedMessage } from './shared/config-values.ts';

const KEY = 'min.insync.replicas';

export const replicasShort: Rule = {
  code: 'replicas-short',
  docs: {
    what: 'A topic has fewer replicas than its min.insync.replicas.',
    routineWhen: 'The brokers run Kafka 3.7 or later, which makes do with the replicas there are (KAFKA-15583).',
    action: 'Add replicas. Only if fewer copies of acknowledged records are acceptable, lower min.insync.replicas instead.',
  },
  *find({ configs, topics }) {
    const short = [...configs.resources()].flatMap((resource) => {
      const replicas = resource.type === TOPIC ? topics.partition(resource.name, 0) : undefined;
      const wanted = replicas?.replicas.length ? configs.valueAt(resource, KEY, undefined, replicas.server) : null;
      if (!replicas || !wanted || !(Number(wanted.value) > replicas.replicas.length)) return [];
      return { name: resource.name, server: replicas.server, has: replicas.replicas.length, wants: wanted, at: wanted.at };
    });
    for (const group of grouped(short, ({ has, wants }) => [has, wants.value])) {
      const [{ name, server, has, wants }] = group;
      const isOneSource = group.every((each) => each.wants.source === wants.source);
      const value = isOneSource ? sourcedMessage({ type: TOPIC, name }, KEY, wants) : valueMessage(KEY, wants.value);
      const where = message`topic ${say.listed(group.map((each) => say.topicName(each.name)))}, with only ${say.counted(has, 'replica')}`;
      yield {
        message: message`${say.configKey(KEY)} is ${value} for ${where}: brokers before Kafka 3.7 refuse acks=all there`,
        count: group.length,
        ...spanOf(group.map(({ at }) => at)),
        server,
        ...aboutResource({ typeName: 'TOPIC', name }),
        see: ['timeline', ...see.byResource('TOPIC', name), ...see.byKey(KEY)],
      };
    }
  },
};
