import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { errorCodesOf } from '../../../schema/error-codes.ts';
import { connectionOf } from '../../entities/connections.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import { outageConnections } from '../brokers/shared/outages.ts';
import { hintOf } from './shared/hints.ts';
import { describeErrors, reasonMessage, reportableErrorsOf } from './shared/triage.ts';

const sizeErrors = errorCodesOf('MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE');
/** A broker closes as soon as the append has failed (`KafkaApis.handleProduceRequest`). */
const CLOSE_MILLIS = 1000;

export const recordsRefused: Rule = {
  code: 'records-refused',
  docs: {
    what: 'Brokers refused what a producer sent. With acks=0 they do so by closing the connection, and the producer never learns of it.',
    routineWhen: 'The error is retriable, and a retry succeeds within seconds; or the Java producer splits a batch that is too large.',
    action:
      'Run explain with the name of the error. Unless it can split the batch, a producer fails its records: at once, or for a retriable error after delivery.timeout.ms.',
  },
  causedBy: ['clients-fenced', 'change-broke-requests', 'broker-stopped', 'broker-unresponsive', 'address-shared'],
  *find(cluster) {
    for (const group of reportableErrorsOf(cluster, 'records', ({ code, isResent }) => [code, isResent])) {
      const [{ failure, cause }] = group;
      const { effect, resources, ending, members } = describeErrors(cluster, group);
      const size =
        sizeErrors.has(failure.code) && failure.smallestBatchBytes > 0
          ? message`; the smallest had ${say.bytes(failure.smallestBatchBytes)}`
          : '';
      const what =
        cause !== undefined && 'change' in cause
          ? message`Produce to ${resources} failed`
          : message`${effect} ${failure.isResent ? 'to' : 'in'} ${resources}`;
      yield { ...members, message: message`${what}: ${reasonMessage(failure, hintOf(cluster, failure, members.last))}${size}${ending}` };
    }
    yield* refusedByClosing(cluster);
  },
};

function* refusedByClosing(cluster: Cluster): Generator<Finding> {
  const closed = [...cluster.connections.closeTriggers.values()]
    .filter((each) => each.kind === 'acks-0')
    .filter(({ origin }) => {
      const connection = connectionOf(cluster, origin);
      return (
        connection?.endedBy === 'server' &&
        elapsed(origin.first, connection.ended) < CLOSE_MILLIS &&
        !outageConnections(cluster).has(connection)
      );
    });
  for (const group of grouped(closed, ({ topics }) => topics)) {
    const [{ origin, topics }] = group;
    const origins = group.map((each) => each.origin);
    const names = say.listed(topics.map((topic) => say.topicName(cluster.topics.name(topic))));
    yield {
      message: message`${say.server(origin.server)} closed the connection of ${say.clientIds(origins)} right after a Produce with acks=0 to topic ${names}, ${say.times(group.length)}: it refused the records, most likely, and they are lost`,
      count: group.length,
      ...spanOf(origins),
      ...sentBy(origin),
      see: see.lines('Produce', see.byClient(origins.map(({ client }) => client.id))),
      harm: { ...blockedDuring(group.map((each) => each.origin)), kind: 'records-refused' },
    };
  }
}
