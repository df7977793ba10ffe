import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { lacksTcpEvidence, NO_TCP_EVIDENCE } from '../../inference/capture/tcp-coverage.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import * as say from '../../names/say.ts';
import { unansweredWaits } from '../../wording/brokers/unanswered-waits.ts';

export const answerOverdue: Rule = {
  code: 'answer-overdue',
  docs: {
    title: 'Request without a response',
    what: 'At the last captured packet, clients had been waiting for a response for five seconds or more.',
    causes: [
      'The server was frozen or overloaded.',
      'The request waited for a slow follower.',
      'The network lost the request or the response.',
    ],
    routineWhen: 'The capture of that connection ended earlier than the rest.',
    action: 'Check whether the server is frozen or overloaded. Capture for longer to see whether the response arrives.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', ...networkFindingCodes, 'answers-slow'],
  *find(model) {
    for (const { cause, server, words, fields } of unansweredWaits(model, 'overdue')) {
      // The cause is an outage, a server or a network fault. Only a network fault has `paths`.
      const isNetworkFault = 'paths' in cause;
      yield {
        ...fields,
        title: message`${say.pluralize(fields.count, 'request')} to ${words.titleBrokers} remained unanswered for ${words.duration}`,
        text: [
          message`${words.requests} had no response by the end of the capture`,
          isNetworkFault
            ? message`the wait had lasted ${words.duration}`
            : message`the wait for ${words.listeners} had lasted ${words.duration}`,
          !isNetworkFault && lacksTcpEvidence(model, server) && NO_TCP_EVIDENCE,
        ],
      };
    }
  },
};
