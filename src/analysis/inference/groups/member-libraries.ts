import type { Client } from '../../../request/request-info.ts';
import { keyInLibrary, libraryOf } from '../../../wording/client-libraries.ts';
import type { Model } from '../../model/model.ts';

/** KafkaJS sends no software name, but has its own name for its assignor. */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';

export const POLL_KEY = 'max.poll.interval.ms';

/** The library of a client; null if it is unknown. KafkaJS doesn't send its name, but its assignor shows it. */
export function libraryOfClient(model: Model, client: Client): ReturnType<typeof libraryOf> {
  const isKafkaJs = model.profiles.of(client)?.settings.get('partition.assignment.strategy')?.includes(KAFKAJS_ASSIGNOR);
  return libraryOf(isKafkaJs ? { clientId: 'kafkajs', software: null } : identityOf(model, client));
}

/** Whether a client's library sends its `max.poll.interval.ms` as the rebalance timeout; null if the library is unknown. */
export function sendsPollInterval(model: Model, client: Client): boolean | null {
  const identity = identityOf(model, client);
  if (libraryOf(identity) === null) return null;
  // `keyInLibrary` returns the library's name for a Java config. It returns the Java name unless the library is known to use another.
  return keyInLibrary(identity, POLL_KEY) === POLL_KEY;
}

function identityOf({ profiles }: Model, client: Client) {
  const software = profiles.of(client)?.software ?? [];
  return { clientId: client.id, software: software.length > 0 ? software : null };
}
