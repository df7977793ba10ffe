import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';

export const responsesOutOfOrder: Rule = {
  code: 'responses-out-of-order',
  docs: {
    what: 'A server responded out of order, or left a response out. The protocol forbids both, and Java clients fail on it.',
    routineWhen: 'Never.',
    action: 'Look for a proxy between client and broker, or a bug in a server that is not Apache Kafka.',
  },
  *find({ connections }) {
    const skipped = connections.unanswered.all().filter(({ reason }) => reason === 'not-answered-in-order');
    for (const group of grouped([...connections.overtaken.values(), ...skipped], (each) => [each.origin.server, 'reason' in each])) {
      const [first] = group;
      const origins = group.map(({ origin }) => origin);
      const requests = message`${say.listed(origins.map(({ apiKey }) => say.api(apiKey)))} of ${say.clientIds(origins)}`;
      const what =
        'reason' in first
          ? message`never responded to ${requests}, though it did to later requests`
          : message`responded out of order to ${requests} (correlation id ${first.correlationId} after a later one)`;
      yield {
        message: message`${say.server(first.origin.server)} ${what}, ${say.times(group.length)}`,
        count: group.length,
        ...spanOf(origins),
        ...sentBy(first.origin),
        see: see.request(first.origin),
        harm: { kind: 'failed', count: group.length },
      };
    }
  },
};
