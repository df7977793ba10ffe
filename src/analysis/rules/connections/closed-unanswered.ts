import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed } from '../../instants.ts';
import { closedFor } from './shared/closings.ts';

/** More than a default batch (`batch.size`). */
const NOTABLE_BYTES = 32 << 10;

export const closedUnanswered: Rule = {
  code: 'closed-unanswered',
  docs: {
    what: 'A server closed the connection instead of responding.',
    routineWhen: 'The connection had been idle, or the broker was shutting down, and the client retried.',
    action: "Read the server's log at that time: only that says why for certain.",
  },
  *find(cluster) {
    yield* closedFor(
      cluster,
      'too-large',
      ({ bytes }) => message`: the request of ${say.bytes(bytes)} is too large for it (socket.request.max.bytes), most likely`,
    );
    yield* closedFor(
      cluster,
      'not-kafka',
      () => message` without a response: it speaks TLS, or is not a Kafka broker but ZooKeeper or the like, most likely`,
    );
    yield* closedFor(
      cluster,
      'idle',
      ({ answeredAt, origin }) =>
        message` without a response: ${say.duration(elapsed(answeredAt, origin.first))} idle was too long, most likely`,
    );
    yield* closedFor(cluster, 'stale', () => message` without a response: it may have dropped them before the capture began`);
    yield* closedFor(
      cluster,
      'unknown',
      ({ bytes }) =>
        message` without a response${bytes < NOTABLE_BYTES ? '' : message`: the request of ${say.bytes(bytes)} may be too large (socket.request.max.bytes)`}`,
    );
  },
};
