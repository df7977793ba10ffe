import { groupByFields } from '../../../../base/collections.ts';
import { SASL_HANDSHAKE } from '../../../../protocol/schema/api-keys.ts';
import { errorNames } from '../../../../protocol/schema/error-codes.ts';
import { KAFKA_COMMANDS } from '../../../../protocol/schema/kafka-commands.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../../entities/brokers/kafka-servers.ts';
import type { Failure } from '../../../entities/failures.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { clientSetting, commonLibrary } from '../../../wording/client-settings.ts';
import { generalAdvice } from '../../../wording/requests/error-advice.ts';
import type { ErrorSummary } from '../../../wording/requests/error-summary.ts';
import { joinSentences } from '../../../wording/sentences.ts';

/**
 * The advice for a SCRAM login that failed because of its nonce. Before 2.6.1, librdkafka sent its own nonce twice (librdkafka pull request
 * 4895), which brokers refuse since Kafka 4.0.
 */
function upgradeAdvice(model: Model, { clients }: ErrorSummary): Message {
  const library = commonLibrary(model, clients) === 'librdkafka' ? 'librdkafka to 2.6.1 or later' : 'the Kafka library';
  return message`upgrade ${library} in ${say.clientsInBrief(clients)}. Another password will not help`;
}

export function loginAdvice(model: Model, summary: ErrorSummary): Message {
  if (summary.failures.every(({ details }) => details.hasOtherNonce)) return upgradeAdvice(model, summary);

  const { request, code, details } = summary.failure;
  const who = say.clientsInBrief(summary.clients);
  const error = errorNames.get(code);

  if (error === 'SASL_AUTHENTICATION_FAILED') {
    const mechanism = details.hasIamToken ? 'AWS_MSK_IAM' : (details.login?.mechanism ?? null);
    return adviceOnReason(details.message ?? '', who) ?? credentialAdvice(mechanism, who);
  }
  if (error === 'UNSUPPORTED_SASL_MECHANISM') return mechanismAdvice(model, summary);
  // `KafkaApis.handleSaslHandshakeRequest` gives this error on a listener without SASL.
  if (error === 'ILLEGAL_SASL_STATE' && request.apiKey === SASL_HANDSHAKE)
    return message`point ${who} at the port of a SASL listener. Only if it should connect without a login, remove its SASL settings`;
  return generalAdvice(summary.failure);
}

function mechanismAdvice(model: Model, { failures, clients }: ErrorSummary): Message {
  const setting = clientSetting(model, clients, 'sasl.mechanism');
  const exposedSecrets: Message[] = [];
  if (mayBeOfferedWithoutTls(model, failures, 'PLAIN')) exposedSecrets.push(message`a PLAIN password`);
  if (mayBeOfferedWithoutTls(model, failures, 'OAUTHBEARER')) exposedSecrets.push(message`an OAUTHBEARER token`);

  return joinSentences(
    message`in ${say.clientsInBrief(clients)}, set ${setting} to ${offersMessage(failures)}`,
    exposedSecrets.length > 0 && message`this listener has no TLS, so ${say.joined(' or ', ...exposedSecrets)} travels unencrypted`,
  );
}

function mayBeOfferedWithoutTls(model: Model, failures: readonly Failure[], mechanism: string): boolean {
  return failures.some(({ request, details: { offeredMechanisms } }) => {
    const isOfferUnknown = offeredMechanisms.length === 0;
    return speaksPlaintextKafka(model, request.server) && (isOfferUnknown || offeredMechanisms.includes(mechanism));
  });
}

/** `PLAIN or SCRAM-SHA-512, which this listener offers` */
function offersMessage(failures: readonly Failure[]): Message {
  const failuresWithOffer = failures.filter(({ details }) => details.offeredMechanisms.length > 0);
  const offers = groupByFields(failuresWithOffer, ({ details }) => details.offeredMechanisms.toSorted()).map(([{ details, request }]) => ({
    names: say.joined(' or ', ...details.offeredMechanisms.map(literal)),
    server: say.server(request.server),
  }));

  if (offers[0] === undefined) return message`one of the listener's sasl.enabled.mechanisms`;
  if (offers.length === 1) return message`${offers[0].names}, which this listener offers`;
  return message`a mechanism that its listeners offer. They differ: ${say.list(offers.map(({ names, server }) => message`${server} has ${names}`))}`;
}

/** For the error messages which show that the credentials were not at fault. */
function adviceOnReason(brokerMessage: string, who: Message): Message | null {
  // `SaslServerAuthenticator.ensurePrincipalUnchanged`
  if (brokerMessage.includes('Cannot change principals'))
    return message`make ${who} keep the same principal when it renews its credentials, for example with a fixed token subject or AWS role session name`;
  // `PlainSaslServer`, `ScramSaslServer` and `OAuthBearerSaslServer`
  if (brokerMessage.includes('Client requested an authorization id'))
    return message`remove the authorization id from the login of ${who}, or make it equal to the user name`;
  // Amazon MSK limits the rate of new connections with IAM.
  if (brokerMessage.includes('Too many connects')) return message`make ${who} reuse its connections, and wait longer before it reconnects`;
  return null;
}

function credentialAdvice(mechanism: string | null, who: Message): Message {
  switch (mechanism) {
    case 'PLAIN':
      return message`if ${who} should have access, correct its user name and password. On a managed service, these are an API key and its secret`;
    case 'SCRAM-SHA-256':
    case 'SCRAM-SHA-512':
      return message`correct the user name or the password in ${who}. If both are right, check that the user has a credential for ${literal(mechanism)} (${KAFKA_COMMANDS.describeUsers})`;
    case 'OAUTHBEARER':
      return message`check that the token of ${who} has not expired, and has the issuer, audience and scope that the listener expects`;
    case 'GSSAPI':
      return message`check the keytab, the Kerberos service name and the clock of ${who}`;
    case 'AWS_MSK_IAM':
      return message`check the AWS credentials of ${who}, and whether their IAM policy allows kafka-cluster:Connect`;
    default:
      return message`check the credentials of ${who}`;
  }
}
