import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import { unansweredWaits } from '../../wording/brokers/unanswered-waits.ts';

export const givenUp: Rule = {
  code: 'given-up',
  docs: {
    title: 'Request timed out at the client',
    what: 'Clients closed their connections after waiting five seconds or more for a response.',
    causes: [
      'The server was frozen or overloaded.',
      'The request waited for a slow follower.',
      'The network lost the request or the response.',
    ],
    routineWhen: 'The client was shutting down.',
    action:
      "Check the server's load and its followers. The server may have carried out the request even though the client saw no response.",
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', ...networkFindingCodes],
  *find(model) {
    for (const { words, fields } of unansweredWaits(model, 'given-up')) {
      yield {
        ...fields,
        title: message`${words.titleClients} gave up waiting for a response after ${words.duration}`,
        text: [
          message`${words.requests} got no response from ${words.listeners}`,
          message`${fields.count === 1 ? 'the' : 'each time, the'} client gave up and closed the connection after waiting ${words.duration}`,
        ],
        action: message`${fields.action}. A request that timed out may still take effect`,
      };
    }
  },
};
