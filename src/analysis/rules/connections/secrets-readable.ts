import { isSecretKey } from '../../../decode/secret-keys.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { inOrder, spanOf } from '../../instants.ts';

const isSuspect = (key: string) => isSecretKey(key) || /pwd|pass|secret|credential/i.test(key);
const SETS_CONFIGS = /AlterConfigs|Envelope/;

export const secretsReadable: Rule = {
  code: 'secrets-readable',
  docs: {
    what: 'Passwords or tokens crossed the network in plaintext. Whoever has the capture has them.',
    routineWhen: 'It is a test cluster.',
    action:
      'Share the capture only through --redact. Add a TLS listener, and move the clients to it with new credentials. ' +
      'Only then revoke the old ones and close the old listener, or clients are locked out.',
  },
  *find({ connections }) {
    const all = inOrder(connections.exposures.all());
    // A broker forwards to the controller the same secret that its client sent.
    const sent = new Set(all.filter(({ apiName }) => apiName !== 'Envelope').map(({ key }) => key));
    const exposures = all.filter(({ apiName, key }) => apiName !== 'Envelope' || !sent.has(key));
    const [first] = exposures;
    if (first === undefined) return;
    const logins = exposures.filter(({ apiName }) => /^sasl/i.test(apiName)).length;
    const others = exposures.length - logins;
    const what = say.joined(
      ' and ',
      logins > 0 && say.counted(logins, 'login'),
      others > 0 && say.counted(others, logins > 0 ? 'other secret' : 'secret'),
    );
    const clients = say.listed(exposures.map(({ clientId }) => say.clientId(clientId)));
    // Hidden only because Apache Kafka doesn't define them: a vendor's setting, a typo, or a plugin's password.
    const unknown = exposures.flatMap(({ key, apiName }) => (key === null || isSuspect(key) || !SETS_CONFIGS.test(apiName) ? [] : key));
    const isCertain = unknown.length < exposures.length;
    const keys = say.listed(unknown.map(say.configKey));
    yield {
      message: isCertain
        ? message`Passwords were readable on the wire: ${what}, of ${clients}`
        : message`${clients} sent ${keys} in plaintext: Apache Kafka defines no such broker config, so it may hold a plugin's secret`,
      count: exposures.length,
      ...spanOf(exposures.map((each) => each.first)),
      clientId: first.clientId,
      principal: first.sender.principal,
      see: ['summary', '--rows', 'exposure'],
      harm: isCertain ? { kind: 'secrets-exposed', count: exposures.length } : null,
    };
  },
};
