import test from 'ava';
import { ConnectionState } from '../../../src/analysis/read/connection-state.ts';
import { ModelBuilder } from '../../../src/analysis/read/model-builder.ts';
import { Scope } from '../../../src/analysis/scope/scope.ts';
import { Server } from '../../../src/request/server.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf, observe, saslAuthenticate, saslHandshake } from '../../helpers/lab.ts';

function newState(): ConnectionState {
  return new ConnectionState(
    { stream: 0, client: '10.0.0.9:40000', server: '10.0.0.1:9092', fromStart: true },
    new Server('10.0.0.1:9092'),
  );
}

// After SaslHandshake v0, tokens are sent "bare": with a size prefix, but without a Kafka header.
test('only the first bare token of a PLAIN login exposes a secret', (t) => {
  const state = newState();
  const token = Buffer.from('\0alice\0pass');
  state.recordSaslHandshake('PLAIN');
  t.true(state.recordBareToken(token));
  t.false(state.recordBareToken(token));
});

const logins = [
  { title: 'a successful login has the session lifetime of its response', error: 'NONE', sessionLifetimeMs: 60_000, expected: 60_000 },
  { title: 'a login with a session lifetime of 0 does not expire', error: 'NONE', sessionLifetimeMs: 0, expected: undefined },
  { title: 'a refused login has no session lifetime', error: 'SASL_AUTHENTICATION_FAILED', sessionLifetimeMs: 60_000, expected: undefined },
];

for (const { title, error, sessionLifetimeMs, expected } of logins) {
  test(title, async (t) => {
    let lifetimeMillis: number | undefined;
    const login = saslAuthenticate(2, '\0ann\0pass', '', errorCodeOf(error));
    const script = [saslHandshake(1, 'PLAIN'), { ...login, response: { ...login.response, sessionLifetimeMs } }];
    const builder = new ModelBuilder(
      [
        {
          anyApi({ connectionState }) {
            lifetimeMillis = connectionState.login?.lifetimeMillis;
          },
        },
      ],
      new Scope(null),
    );
    await observe([captureOf({ script })], builder);
    t.is(lifetimeMillis, expected);
  });
}
