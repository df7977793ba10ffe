import { unique } from '../../../base/collections.ts';
import { dottedKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import { isSecretKey } from '../../../protocol/schema/secret-keys.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import type { Finding, PartialFinding, Rule } from '../../findings/rule.ts';
import { exposuresOf } from '../../inference/access/exposures.ts';
import type { Exposure } from '../../model/connections/connections.ts';
import * as say from '../../names/say.ts';
import { theClient } from '../../wording/connections/connection-advice.ts';
import { clientIdOrCount } from '../../wording/connections/per-server.ts';

const SECRET_WORDS = /pwd|pass|secret|credential/i;
const APIS_THAT_SET_CONFIGS = /AlterConfigs|Envelope/;

type Description = PartialFinding & Pick<Finding, 'about'>;

export const secretsReadable: Rule = {
  code: 'secrets-readable',
  docs: {
    title: 'Credentials sent in plaintext',
    what:
      'Passwords or tokens crossed the network in plaintext. Anyone who has the capture can read them. ' +
      "Broker configs that Apache Kafka does not define are reported too, since they may hold a plugin's secret.",
    routineWhen: 'It is a test cluster.',
    action:
      'Share the capture only through --redact. Add a TLS listener, and move the clients to it with new credentials. Only then revoke' +
      ' the old credentials and close the old listener, or clients will be locked out.',
  },
  *find(model) {
    const exposures = withoutForwardedCopies(exposuresOf(model));
    const [first] = exposures;
    if (first === undefined) return;

    const clients = unique(exposures, ({ client }) => client);
    const unknownKeys = exposures.map(unknownConfigKeyOf).filter((key) => key !== null);
    const areAllUnknownKeys = unknownKeys.length === exposures.length;

    yield {
      ...(areAllUnknownKeys ? describeUnknownKeys(clients, unknownKeys) : describeSecrets(clients, exposures)),
      count: exposures.length,
      ...spanOf(exposures.map((each) => each.first)),
      clientId: first.client.id,
      principal: first.sender.principal ?? null,
      // A secret stays exposed whether or not it is sent again, so a mark that comes and goes would mislead.
      course: [],
      evidence: { view: 'summary', rows: 'exposure' },
    };
  },
};

/** A broker forwards to the controller, in an Envelope, the same secret that its client sent. */
function withoutForwardedCopies(exposures: readonly Exposure[]): Exposure[] {
  const keysSentByClients = new Set(exposures.filter(({ apiName }) => apiName !== 'Envelope').map(({ key }) => key));
  const isForwardedCopy = ({ apiName, key }: Exposure) => apiName === 'Envelope' && keysSentByClients.has(key);
  return exposures.filter((exposure) => !isForwardedCopy(exposure));
}

/**
 * The config key, if it is treated as secret only because Apache Kafka doesn't define it. It may be a vendor's setting, a typo, or a
 * plugin's password.
 */
function unknownConfigKeyOf({ key, apiName }: Exposure): string | null {
  if (key === null || !APIS_THAT_SET_CONFIGS.test(apiName)) return null;
  const isSecretByName = isSecretKey(key) || SECRET_WORDS.test(key);
  return isSecretByName ? null : key;
}

function describeSecrets(clients: readonly Client[], exposures: readonly Exposure[]): Description {
  const loginCount = exposures.filter(({ apiName }) => /^sasl/i.test(apiName)).length;
  const secrets = countedSecrets(loginCount, exposures.length - loginCount);

  return {
    title: message`passwords or tokens of ${clientIdOrCount(clients)} crossed the network in plaintext`,
    text: [
      message`the connections of ${say.clients(clients)} carried ${secrets} in plaintext`,
      message`anyone who has the capture can read the passwords or tokens`,
    ],
    // For logins, the general advice in `docs` applies.
    action:
      loginCount > 0
        ? undefined
        : message`share the capture only through --redact. Move ${theClient(clients)} to a TLS listener, and then replace these secrets wherever they are used`,
    about: { clients, configKeys: [] },
    harm: { kind: 'secrets-exposed', count: exposures.length },
  };
}

function countedSecrets(loginCount: number, otherCount: number) {
  if (loginCount === 0) return say.pluralize(otherCount, 'secret');
  if (otherCount === 0) return say.pluralize(loginCount, 'SASL login');
  return message`${say.pluralize(loginCount, 'SASL login')} and ${say.pluralize(otherCount, 'other secret')}`;
}

function describeUnknownKeys(clients: readonly Client[], sentKeys: readonly string[]): Description {
  const distinctKeys = [...new Set(sentKeys)];
  const correctedKeys = dottedKeysOf(distinctKeys);
  const areAllMisspelled = correctedKeys.length === distinctKeys.length;

  return {
    title: message`${clientIdOrCount(clients)} sent ${say.pluralize(distinctKeys.length, 'unknown broker config')} in plaintext`,
    text: [
      message`${say.clients(clients)} sent the value of ${say.list(distinctKeys.map(say.configKey))} in plaintext`,
      message`Apache Kafka defines no such broker config${areAllMisspelled ? '' : ", so the value may be a plugin's secret"}`,
      correctedKeys.length > 0 && message`it has ${say.list(correctedKeys.map(say.configKey))}, with dots instead of underscores`,
    ],
    action: areAllMisspelled
      ? message`if the server is Apache Kafka, write ${say.list(correctedKeys.map(say.configKey))} instead, and delete the ${say.plural(distinctKeys.length, 'key')} with underscores`
      : 'If the value is a secret, replace it over a TLS listener, and share the capture only through --redact.',
    about: { clients, configKeys: [...sentKeys, ...dottedKeysOf(sentKeys)] },
    harm: null,
  };
}

/** Kafka's names for those keys that were written with underscores, such as `log.retention.ms` for `log_retention_ms`. */
function dottedKeysOf(keys: readonly string[]): string[] {
  return keys.flatMap((key) => dottedKeyOf(BROKER, key) ?? []);
}
