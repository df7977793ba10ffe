import { groupByFields, isNonEmpty, unique } from '../../../base/collections.ts';
import { SASL_HANDSHAKE } from '../../../protocol/schema/api-keys.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { laterLogins, passedHandshakes } from '../../inference/access/later-logins.ts';
import { errorGroups } from '../../inference/requests/triage.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { LOGIN_WORKS, laterLoginSentence } from '../../wording/access/login-outcome.ts';
import { clientSetting, commonLibrary } from '../../wording/client-settings.ts';
import { generalAdvice } from '../../wording/requests/error-advice.ts';
import { errorFinding } from '../../wording/requests/error-findings.ts';
import { frequencyMessage } from '../../wording/requests/error-impact.ts';
import { peerSentences } from '../../wording/requests/error-peers.ts';
import { reasonsOf } from '../../wording/requests/error-reasons.ts';
import { type ErrorSummary, summarize } from '../../wording/requests/error-summary.ts';
import { joinSentences } from '../../wording/sentences.ts';

export const loginRefused: Rule = {
  code: 'login-refused',
  docs: {
    title: 'SASL authentication failed',
    what: 'A broker refused a SASL login. The finding also says if the client logged in afterwards.',
    routineWhen: 'The client is a security scanner, or somebody mistyped a password once.',
    action: "Check the client's credentials, and that its sasl.mechanism is enabled on that listener.",
  },
  causedBy: ['change-broke-requests'],
  *find(model) {
    for (const errors of errorGroups(model, 'login', ({ code, details }) => [code, details.login]))
      yield findingOf(model, summarize(errors));
  },
};

function findingOf(model: Model, summary: ErrorSummary): Finding {
  const { failures, failure, clients, codes, count } = summary;
  const servers = unique(failures, ({ request }) => request.server);
  const brokers = unique(failures, ({ broker }) => broker);
  const refuser = servers.length === 1 ? say.listener(model, failure.request.server) : say.brokers(brokers);

  const { lasting, outcome, action } = endStateOf(model, summary);
  const { cause, reasons } = explain(summary);
  const credentials = credentialsClause(failures);
  const who = clients.length > 1 ? say.clients(clients) : message`the client`;
  // The title names only the first client. The sentence about the credentials names all clients, so without it another sentence must.
  const hasUnnamedClients = credentials === null && clients.length > 1;

  return errorFinding(model, summary, {
    title: message`the SASL login of ${say.clientsInBrief(clients)} failed ${say.times(count)}`,
    cause,
    seen: [credentials && message`${who} tried to log in ${credentials}`, lasting && joinSentences(...peerSentences(model, lasting))],
    impact: message`${refuser} refused the login ${frequencyMessage(summary)} with ${say.list(codes.map(say.error))}`,
    outcome,
    more: [hasUnnamedClients && message`this affected ${who}`, ...reasons],
    action,
    followUp: LOGIN_WORKS,
    about: { brokers, servers },
  });
}

/** `lasting` has the errors whose cause may remain; null if there are none. */
function endStateOf(model: Model, { errors, failures }: ErrorSummary) {
  const outcome = laterLoginSentence(model, failures);
  const errorsWithoutLogin = errors.filter(({ failure }) => !laterLogins(model).has(failure));
  if (errorsWithoutLogin.length === 0) return { lasting: null, outcome, action: LOGIN_WORKS };

  const lastingErrors = errorsWithoutLogin.filter(({ failure }) => !passedHandshakes(model).has(failure));
  if (!isNonEmpty(lastingErrors)) {
    return {
      lasting: null,
      outcome: message`a later SaslHandshake succeeded, but the credentials were then refused`,
      action: message`the mechanism is right now, so see the finding about the credentials`,
    };
  }

  const lasting = summarize(lastingErrors);
  return { lasting, outcome, action: loginAdvice(model, lasting) };
}

/** The cause, and further sentences about the error. */
function explain(summary: ErrorSummary) {
  const { brokerMessage, codeMeaning, requestFields } = reasonsOf(summary.failure);
  if (summary.failures.every(({ details }) => details.hasOtherNonce)) {
    return {
      cause: message`the client's final SCRAM message does not repeat the broker's nonce exactly, as RFC 5802 requires`,
      reasons: [brokerMessage, requestFields],
    };
  }
  return { cause: brokerMessage ?? codeMeaning, reasons: [requestFields] };
}

/** `as user "alice" with mechanism PLAIN`; null if neither is known. */
function credentialsClause(failures: readonly Failure[]): Message | null {
  const logins = failures.flatMap(({ details }) => details.login ?? []);
  const users = unique(logins, ({ user }) => user).filter((user) => user !== null);
  const mechanisms = logins.flatMap(({ mechanism }) => (mechanism ? [literal(mechanism)] : []));
  if (users.length === 0 && mechanisms.length === 0) return null;

  return say.joined(
    ' ',
    users.length > 0 && message`as ${say.plural(users.length, 'user')} ${say.list(users.map((user) => typed('user', user)))}`,
    mechanisms.length > 0 && message`with mechanism ${say.list(mechanisms)}`,
  );
}

/**
 * The advice for a SCRAM login that failed because of its nonce. Before 2.6.1, librdkafka sent its own nonce twice (librdkafka pull request
 * 4895), which brokers refuse since Kafka 4.0.
 */
function upgradeAdvice(model: Model, { clients }: ErrorSummary): Message {
  const library = commonLibrary(model, clients) === 'librdkafka' ? 'librdkafka to 2.6.1 or later' : 'the Kafka library';
  return message`upgrade ${library} in ${say.clientsInBrief(clients)}. Another password will not help`;
}

function loginAdvice(model: Model, summary: ErrorSummary): Message {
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
