import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { login } from '../requests/request-lab.ts';
import type { Scene } from '../scene.ts';

export const scenes: readonly Scene[] = [
  {
    code: 'login-refused',
    about: 'with user and mechanism',
    trigger: [login(errorCodeOf('SASL_AUTHENTICATION_FAILED'))],
    expected: /^problem:.* "shop" failed once.* credentials.* "eve".* SCRAM-SHA-256.* 10.0.0.1:9092.* SASL_AUTHENTICATION_FAILED/,
    nearMiss: [login(0)],
  },
];
