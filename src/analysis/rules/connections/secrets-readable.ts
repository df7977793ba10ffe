import { unique } from '../../../base/collections.ts';
import { isSecretKey } from '../../../protocol/decode/secret-keys.ts';
import { dottedKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import type { OwnFields, Rule } from '../../findings/rule.ts';
import { theClient } from '../../findings/wording/connection-advice.ts';
import { exposuresOf } from '../../inference/connections/exposures.ts';
import * as say from '../../wording/say.ts';
import { clientsInBrief } from './shared/per-server.ts';

const isSuspect = (key: string) => isSecretKey(key) || /pwd|pass|secret|credential/i.test(key);
const SETS_CONFIGS = /AlterConfigs|Envelope/;

export const secretsReadable: Rule = {
  code: 'secrets-readable',
  docs: {
    title: 'Credentials sent in plaintext',
    what: 'Passwords or tokens crossed the network in plaintext. Anyone who has the capture can read them.',
    routineWhen: 'It is a test cluster.',
    action:
      'Share the capture only through --redact. Add a TLS listener, and move the clients to it with new credentials. Only then revoke' +
      ' the old credentials and close the old listener, or clients will be locked out.',
  },
  *find(model) {
    const all = exposuresOf(model);
    // A broker forwards to the controller the same secret that its client sent.
    const sent = new Set(all.filter(({ apiName }) => apiName !== 'Envelope').map(({ key }) => key));
    const exposures = all.filter(({ apiName, key }) => apiName !== 'Envelope' || !sent.has(key));
    const [first] = exposures;
    if (first === undefined) return;
    const clients = unique(exposures, ({ client }) => client);
    // Keys that are treated as secret only because Apache Kafka doesn't define them: a vendor's setting, a typo, or a plugin's password.
    const unknownKeys = exposures.flatMap(({ key, apiName }) => (key === null || isSuspect(key) || !SETS_CONFIGS.test(apiName) ? [] : key));
    const isCertain = unknownKeys.length < exposures.length;
    const logins = exposures.filter(({ apiName }) => /^sasl/i.test(apiName)).length;
    yield {
      ...(isCertain
        ? describeSecrets(clients, logins, exposures.length - logins)
        : describeUnknownKeys(clients, [...new Set(unknownKeys)])),
      about: { clients, configKeys: isCertain ? [] : [...unknownKeys, ...dottedKeysOf(unknownKeys)] },
      count: exposures.length,
      ...spanOf(exposures.map((each) => each.first)),
      clientId: first.client.id,
      principal: first.sender.principal ?? null,
      evidence: { view: 'summary', rows: 'exposure' },
      harm: isCertain ? { kind: 'secrets-exposed', count: exposures.length } : null,
    };
  },
};

function describeSecrets(clients: readonly Client[], logins: number, others: number): OwnFields {
  const otherSecrets = others > 0 && say.pluralize(others, logins > 0 ? 'other secret' : 'secret');
  const secrets = say.joined(' and ', logins > 0 && say.pluralize(logins, 'SASL login'), otherSecrets);
  return {
    title: message`passwords or tokens of ${clientsInBrief(clients)} crossed the network in plaintext`,
    text: [
      message`the connections of ${say.clients(clients)} carried ${secrets} in plaintext`,
      message`anyone who has the capture can read the passwords or tokens`,
    ],
    action:
      logins > 0
        ? undefined
        : message`share the capture only through --redact. Move ${theClient(clients)} to a TLS listener, and then replace these secrets wherever they are used`,
  };
}

function describeUnknownKeys(clients: readonly Client[], keys: readonly string[]): OwnFields {
  const dotted = dottedKeysOf(keys);
  return {
    title: message`${clientsInBrief(clients)} sent ${say.pluralize(keys.length, 'unknown broker config')} in plaintext`,
    text: [
      message`${say.clients(clients)} sent the value of ${say.list(keys.map(say.configKey))} in plaintext`,
      message`Apache Kafka defines no such broker config${dotted.length < keys.length ? ", so the value may be a plugin's secret" : ''}`,
      dotted.length > 0 && message`it has ${say.list(dotted.map(say.configKey))}, with dots instead of underscores`,
    ],
    action:
      dotted.length === keys.length
        ? message`if the server is Apache Kafka, write ${say.list(dotted.map(say.configKey))} instead, and delete the ${say.plural(keys.length, 'key')} with underscores`
        : 'If the value is a secret, replace it over a TLS listener, and share the capture only through --redact.',
  };
}

function dottedKeysOf(keys: readonly string[]): string[] {
  return keys.flatMap((key) => dottedKeyOf(BROKER, key) ?? []);
}
