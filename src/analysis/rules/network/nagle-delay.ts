import { sumOf } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { commonLibrary } from '../../wording/client-settings.ts';
import { theClient } from '../../wording/connections/connection-advice.ts';
import { perFault } from '../../wording/network/fault-finding.ts';
import { fromAndTo } from '../../wording/network/fault-parties.ts';

export const nagleDelay: Rule = {
  code: 'nagle-delay',
  docs: {
    title: "Nagle's algorithm and delayed ACKs",
    what: "A sender held small writes back until its earlier data was acknowledged (Nagle's algorithm). The receiver delayed that ACK.",
    routineWhen: 'About 40 ms more for each request do not matter.',
    action: 'Set TCP_NODELAY in that client or proxy. In librdkafka, set socket.nagle.disable=true.',
  },
  find: (model) =>
    perFault(model, ['nagle'], ({ episodes }, parties, { count }) => {
      const [sender, receiver] = fromAndTo(parties, episodes[0]?.sender);
      const totalWaitMillis = sumOf(episodes, ({ millis }) => millis);
      const average = say.duration(totalWaitMillis / count);
      return {
        title: message`${sender.short} waited ${say.times(count)} for a delayed ACK, ${average} on average`,
        text: [
          message`${sender.full} held small writes back ${say.times(count)}, for ${average} on average`,
          message`these writes were sent only when a delayed ACK of ${receiver.full} arrived`,
        ],
        probableCause: message`the sender has Nagle's algorithm on (no TCP_NODELAY)`,
        action:
          episodes[0]?.sender === 'server'
            ? message`set TCP_NODELAY in the proxy or server at that address`
            : clientAdvice(model, parties.clients),
      };
    }),
};

function clientAdvice(model: Model, clients: readonly Client[]): Message {
  const library = commonLibrary(model, clients);
  if (library === 'librdkafka') return message`set socket.nagle.disable=true in ${theClient(clients)}`;
  return message`set TCP_NODELAY in ${theClient(clients)} or its proxy${library === null ? ' (socket.nagle.disable=true in librdkafka)' : ''}`;
}
