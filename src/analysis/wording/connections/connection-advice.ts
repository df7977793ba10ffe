import { RESTART_BROKERS } from '../../../protocol/schema/error-table.ts';
import type { Client } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientSetting, commonLibrary, lacksSetting } from '../client-settings.ts';

// Advice that several rules about connections and the network give.

/** How clients avoid sending on a connection that a device on the path has dropped for being idle. */
export function idleTimeoutAdvice(model: Model, clients: readonly Client[]): Message {
  const closer = message`firewall, NAT or load balancer`;
  if (!lacksSetting(model, clients, 'connections.max.idle.ms')) return closeFirstAdvice(model, clients, closer);
  return message`raise the idle timeout of the ${closer}, or make ${theClient(clients)} send TCP keepalives at a shorter interval than that`;
}

/** The same if the server dropped it. TCP keepalives don't help there: a broker counts only Kafka's messages (`Selector.IdleExpiryManager`). */
export function serverIdleTimeoutAdvice(model: Model, clients: readonly Client[]): Message {
  const closer = message`broker or its proxy`;
  if (!lacksSetting(model, clients, 'connections.max.idle.ms')) return closeFirstAdvice(model, clients, closer);
  return message`check that ${theClient(clients)} retries such requests, or raise the idle timeout of the ${closer}`;
}

function closeFirstAdvice(model: Model, clients: readonly Client[], closer: Message): Message {
  return message`set ${clientSetting(model, clients, 'connections.max.idle.ms')} in ${theClient(clients)} below the idle timeout of the ${closer}, or raise that timeout`;
}

/** Names clients briefly, for advice: `client "a"`, or `the client` if no client id could be read. */
export function theClient(clients: readonly Client[]): Message {
  const named = clients.filter(({ id }) => id);
  const maxListed = 1;
  return named.length === 0 ? message`the client` : say.clients(named, maxListed);
}

export const ROLLING_RESTART = literal(RESTART_BROKERS);

export function useTlsAdvice(model: Model, clients: readonly Client[]): Message {
  const setting = (protocol: 'SSL' | 'SASL_SSL') => clientSetting(model, clients, `security.protocol=${protocol}`);
  // For an unknown library, `clientSetting` appends "or your library's equivalent", which the sentence needs only once.
  const withoutLogin = commonLibrary(model, clients) ? setting('SSL') : message`security.protocol=SSL`;
  return message`turn on TLS in ${theClient(clients)}: set ${withoutLogin}, or ${setting('SASL_SSL')} if it logs in`;
}

/** Changing the advertised address of the present listener would cut off the clients and brokers that can reach it. */
export function otherListenerAdvice(who: Message): Message {
  return message`point ${who} at another listener, with a reachable advertised address. If there is none, add one to listeners and advertised.listeners, and ${ROLLING_RESTART}`;
}

/**
 * A broker ends a SASL session when the login's token expires, even if connections.max.reauth.ms is longer (`SaslServerAuthenticator`,
 * KIP-368).
 */
export function reauthenticationAdvice(clients: readonly Client[]): Message {
  return message`upgrade ${theClient(clients)} to a library that re-authenticates. Raising connections.max.reauth.ms instead needs broker restarts, keeps revoked logins working for longer, and cannot outlast a token`;
}

export function olderVersionAdvice(clients: readonly Client[]): Message {
  return message`configure ${theClient(clients)} for the broker's Kafka version, or use a release of its library that negotiates versions with this broker`;
}
