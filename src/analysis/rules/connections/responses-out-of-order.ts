import { groupByFields } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { atServers, findingFrom, type Rule } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';

export const responsesOutOfOrder: Rule = {
  code: 'responses-out-of-order',
  docs: {
    title: 'Responses out of order',
    what: 'A server responded out of order, or skipped a response. The protocol forbids both, and Java clients fail when it happens.',
    causes: ['A proxy between client and broker reorders or drops responses.', 'A server that is not Apache Kafka has a bug.'],
    routineWhen: 'Never.',
    action:
      'Connect without the proxy, if there is one, to see whether it is at fault. Then upgrade the proxy or server, or report the ' +
      'bug: it must respond in the order of the requests.',
  },
  *find(model) {
    const { unanswered, overtaken } = model.connections;
    const skipped = unanswered.all().filter(({ request, isEndedByClose }) => request.responseState === 'unanswered' && !isEndedByClose);
    for (const group of groupByFields([...overtaken.values(), ...skipped], (each) => [each.request.server, 'correlationId' in each])) {
      const [first] = group;
      const { server } = first.request;
      const requests = group.map(({ request }) => request);
      const listener = say.listener(model, server);
      const briefListener = say.listener(model, server, 'short');
      const responses = say.pluralize(group.length, 'response');
      const isSkipped = !('correlationId' in first);
      yield findingFrom(requests, {
        title: isSkipped ? message`${briefListener} skipped ${responses}` : message`${briefListener} sent ${responses} out of order`,
        text: [
          isSkipped
            ? message`${listener} responded to later requests on a connection, but the capture has no response to ${say.pluralize(group.length, 'earlier request')}`
            : message`${listener} responded out of order ${say.times(group.length)}`,
          message`this affected ${say.list(requests.map(({ apiKey }) => say.api(apiKey)))} from ${say.clients(requests.map(({ client }) => client))}`,
          !isSkipped && message`the response with correlation id ${first.correlationId} came after the response to a later request`,
        ],
        about: atServers(model, [server]),
        harm: { kind: 'failed', count: group.length },
      });
    }
  },
};
