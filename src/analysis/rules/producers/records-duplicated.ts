import { grouped, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { aboutResource, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { networkCauses } from '../network/shared/path-faults.ts';

export const recordsDuplicated: Rule = {
  code: 'records-duplicated',
  docs: {
    title: 'Duplicate records',
    what: 'A producer without idempotence sent a batch again after a timeout. The log contains that batch twice, or may contain it twice.',
    routineWhen: 'The consumers of the topic tolerate duplicates.',
    action:
      'On brokers before 2.8 with ACLs, first grant IDEMPOTENT_WRITE on the cluster, or every send will fail. Then set acks=all and ' +
      'enable.idempotence=true in the producer. The producer will not start with retries=0, or with ' +
      'max.in.flight.requests.per.connection above 5. With acks=all, writes fail while the ISR is smaller than min.insync.replicas.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', ...networkCauses],
  *find({ producers, topics }) {
    const all = [...producers.duplicates.repeats.values()];
    for (const group of grouped(all, ({ retry, isProven }) => [retry.origin.client.id, isProven])) {
      const [{ original, retry, isProven }] = group;
      const { origin } = original;
      const records = sumOf(group, (each) => each.records);
      const batches = sumOf(group, (each) => each.batches);
      const names = say.listed(group.map((each) => say.resource('TOPIC', topics.name(each.retry.topic))));
      const wrote = isProven ? 'wrote' : 'may have written';
      const effect = message`${say.sender(origin)} ${wrote} ${say.counted(records, 'record')} twice to ${names}`;
      const after = original.errorCode ? say.error(original.errorCode) : say.duration(elapsed(origin.first, retry.origin.first));
      const outcome = isProven
        ? message`partition ${retry.partition} has ${batches > 1 ? 'the first' : 'it'} at offsets ${original.baseOffset} and ${retry.baseOffset}`
        : message`only the retry was seen to be acknowledged`;
      yield {
        message: message`${effect}: it is not idempotent, and sent ${say.counted(batches, 'batch')} again after ${after}; ${outcome}`,
        count: records,
        ...spanOf(group.flatMap((each) => [each.original.origin, each.latest])),
        ...sentBy(origin),
        ...aboutResource({ typeName: 'TOPIC', name: topics.name(retry.topic) }),
        see: see.request(origin),
        harm: isProven ? { kind: 'data-at-risk', count: records, effect } : null,
        subjects: [origin.client, origin.server],
      };
    }
  },
};
