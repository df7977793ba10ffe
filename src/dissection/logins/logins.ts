import type { SaslFacts } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange, KafkaConnection, LoginSink } from '../../pipeline/kafka/exchange.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { handshakeMechanism, isLastToken, readSaslToken, saslBytes } from '../../protocol/decode/sasl.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { CREATE_DELEGATION_TOKEN, DESCRIBE_DELEGATION_TOKEN, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../protocol/schema/api-keys.ts';
import { apiSet } from '../../protocol/schema/api-set.ts';
import { TokenOwners } from './token-owners.ts';

/** The APIs that show who logs in. The responses that create or list delegation tokens name their owners. */
export const loginApis = apiSet([SASL_HANDSHAKE, SASL_AUTHENTICATE, CREATE_DELEGATION_TOKEN, DESCRIBE_DELEGATION_TOKEN]);

/** The latest SASL authentication of a connection. */
interface Authentication {
  readonly mechanism: string | null;
  user: string | null;
  /** Its tokens have no Kafka header, and so no error code. It has succeeded once the broker serves a later request. */
  hasBareTokens: boolean;
}

/** Follows SASL logins, and keeps the `principal` of each connection up to date. Of a token it keeps only the user name. */
export class Logins implements LoginSink {
  readonly #authentications = new WeakMap<KafkaConnection, Authentication>();
  readonly #tokenOwners = new TokenOwners();

  /** Reads an exchange of one of the {@link loginApis}. Returns the facts of a SaslAuthenticate, and null for the other APIs. */
  read({ apiKey, connection }: Exchange, request: Decoded, response: Decoded | null): SaslFacts | null {
    if (apiKey === SASL_AUTHENTICATE) return this.#authenticate(connection, request, response);
    if (apiKey === SASL_HANDSHAKE) this.#begin(connection, handshakeMechanism(request, response));
    else if (response !== null) this.#tokenOwners.learn(response);
    return null;
  }

  /** A login that was seen stays valid. Without one, the client can no longer be called anonymous. */
  gap(connection: KafkaConnection): void {
    if (!this.#authentications.has(connection)) connection.principal = null;
  }

  token(connection: KafkaConnection, token: Uint8Array): void {
    const authentication = this.#authentications.get(connection) ?? this.#begin(connection, null);
    if (!authentication.hasBareTokens) authentication.user = this.#userOf(authentication.mechanism, token);
    authentication.hasBareTokens = true;
  }

  served(connection: KafkaConnection): void {
    const authentication = this.#authentications.get(connection);
    if (authentication?.hasBareTokens) logIn(connection, authentication);
  }

  /** During a reauthentication (KIP-368), the connection keeps the principal of its last login. */
  #begin(connection: KafkaConnection, mechanism: string | null): Authentication {
    if (!this.#authentications.has(connection)) connection.principal = null;
    const authentication = { mechanism, user: null, hasBareTokens: false };
    this.#authentications.set(connection, authentication);
    return authentication;
  }

  #authenticate(connection: KafkaConnection, request: Decoded, response: Decoded | null): SaslFacts {
    const authentication = this.#authentications.get(connection) ?? this.#begin(connection, null);
    const { mechanism } = authentication;
    authentication.user ??= this.#userOf(mechanism, saslBytes(request));
    const reply = response && firstError(response) === NO_ENTRY ? saslBytes(response) : null;
    if (reply !== null && isLastToken(mechanism, reply)) logIn(connection, authentication);
    return { mechanism, user: authentication.user };
  }

  #userOf(mechanism: string | null, token: Uint8Array | null): string | null {
    if (token === null) return null;
    const { user, delegationToken } = readSaslToken(mechanism, Buffer.from(token.buffer, token.byteOffset, token.length));
    return delegationToken === null ? user : this.#tokenOwners.of(delegationToken);
  }
}

function logIn(connection: KafkaConnection, { user }: Authentication): void {
  connection.principal = user === null ? null : `User:${user}`;
}
