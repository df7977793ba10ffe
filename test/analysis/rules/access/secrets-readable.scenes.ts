import { saslAuthenticate, saslHandshake } from '../../../helpers/lab.ts';
import { ops, set } from '../configs/config-lab.ts';
import { loginFor60s } from '../connections/connection-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'secrets-readable',
    about: 'PLAIN, unlike SCRAM',
    trigger: [{ script: loginFor60s }],
    expected: /^problem: Passwords or tokens .* \| The connections of client "tool" carried 1 SASL login in plaintext/,
    nearMiss: [{ script: [saslHandshake(1, 'SCRAM-SHA-256'), saslAuthenticate(2, 'n,,n=ann,r=x')] }],
  },
  {
    code: 'secrets-readable',
    about: 'an unknown broker key that is named like a password',
    also: ['config-changed'],
    trigger: [ops(set(1, 'vendor.ldap.bind.pwd', 'x', 'broker:'))],
    expected: /^problem: Passwords or tokens of client "ops" .* carried 1 secret in plaintext/,
    nearMiss: [ops(set(1, 'password.encoder.iterations', '9', 'broker:'))],
  },
  {
    code: 'secrets-readable',
    about: "an unknown broker key may hold one, a topic's key doesn't",
    also: ['config-changed'],
    trigger: [ops(set(1, 'vendor.ldap.bind', 'x', 'broker:'))],
    expected: /^notice: .* Client "ops" sent the value of vendor.ldap.bind in plaintext\. .* may be a plugin's secret\.$/,
    nearMiss: [ops(set(1, 'max.message.bytes', '5000000', 'broker:'))],
  },
];
