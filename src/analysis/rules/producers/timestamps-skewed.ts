import { grouped, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { aboutResource, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';
import { isSkewed, type SkewedRecords, skewOf } from '../../model/producers.ts';

const WRONG_UNITS = [
  ['seconds', 1e3],
  ['microseconds', 1e-3],
  ['nanoseconds', 1e-6],
] as const;

export const timestampsSkewed: Rule = {
  code: 'timestamps-skewed',
  docs: {
    title: 'Skewed record timestamps',
    what:
      "Records have timestamps more than a day before the capture's clock, or more than an hour after it. Retention is measured from " +
      'these timestamps.',
    routineWhen: "Old events are replayed or mirrored, the topic uses LogAppendTime, or the capturing host's clock is wrong.",
    action: "Check the producer's clock, and check that the producer sets timestamps in milliseconds.",
  },
  *find({ producers, topics }) {
    for (const group of grouped([...producers.skewed.values()], (each) => [each.origin.client.id, unitOf(each), isAhead(each)])) {
      const [first] = group;
      const { origin, timestamp } = first;
      const unit = unitOf(first);
      const records = sumOf(group, (each) => each.records);
      const names = say.listed(group.map(({ topic }) => say.resource('TOPIC', topics.name(topic))));
      const skew = unit
        ? message`in ${unit} instead of milliseconds, most likely (${timestamp} is ${isAhead(first) ? 'far in the future' : 'in 1970'})`
        : message`${say.duration(Math.abs(skewOf(origin, timestamp)))} ${isAhead(first) ? 'after' : 'before'} the capture's clock`;
      // Streams deletes old events from its repartition topics on purpose.
      const isLost = unit === 'seconds' && group.some(({ isDeleted }) => isDeleted);
      yield {
        message: say.joined(
          '; ',
          message`${say.sender(origin)} wrote ${say.counted(records, 'record')} to ${names} with timestamps ${skew}`,
          isLost && message`the log start offset has passed some already, as retention counts from the timestamp`,
        ),
        count: records,
        ...spanOf(group.flatMap((each) => [each.origin, each.latest])),
        ...sentBy(origin),
        ...aboutResource({ typeName: 'TOPIC', name: topics.name(first.topic) }),
        see: see.request(origin),
        harm: isLost ? { kind: 'records-lost', count: records } : null,
      };
    }
  },
};

const isAhead = ({ origin, timestamp }: SkewedRecords) => skewOf(origin, timestamp) > 0;

/** The unit in which the timestamp would be right. */
function unitOf({ origin, timestamp }: SkewedRecords) {
  return WRONG_UNITS.find(([, millis]) => !isSkewed(origin, timestamp * millis))?.[0];
}
