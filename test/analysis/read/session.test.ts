import test from 'ava';
import { Server } from '../../../src/analysis/model/server.ts';
import { ClusterReader } from '../../../src/analysis/read/cluster-reader.ts';
import { Session } from '../../../src/analysis/read/session.ts';
import { Scope } from '../../../src/analysis/scope/scope.ts';
import { captureOf, observe, saslAuthenticate, saslHandshake } from '../lab.ts';

function session(fromStart = true): Session {
  return new Session({ stream: 0, client: '10.0.0.9:40000', server: '10.0.0.1:9092', fromStart }, new Server('10.0.0.1:9092'));
}

const plain = Buffer.from('\0alice\0pass');

test('a client that never authenticates is anonymous', (t) => {
  t.is(session().principal, 'User:ANONYMOUS');
});

test('a client whose connection began before the capture is not known', (t) => {
  const late = session(false);
  late.served();
  t.is(late.principal, null);
});

test('a client is not known where bytes were missing before anything was served', (t) => {
  const lossy = session();
  lossy.gap();
  t.is(lossy.principal, null);
});

test('a loss after something was served changes nothing', (t) => {
  const lossy = session();
  lossy.served();
  lossy.gap();
  t.is(lossy.principal, 'User:ANONYMOUS');
});

test('PLAIN counts once it is accepted', (t) => {
  const client = session();
  client.handshake('PLAIN');
  t.is(client.principal, null);
  client.authenticate('alice', true);
  t.is(client.principal, 'User:alice');
});

test('a refused user is nobody', (t) => {
  const client = session();
  client.handshake('PLAIN');
  client.authenticate('alice', false);
  t.is(client.principal, null);
});

test('SCRAM counts after its last round', (t) => {
  const client = session();
  client.handshake('SCRAM-SHA-256');
  client.authenticate('ops', false);
  t.is(client.principal, null);
  client.authenticate('ops', true);
  t.is(client.principal, 'User:ops');
});

test('authenticating again changes the user, and only once it succeeds', (t) => {
  const client = session(false);
  client.handshake('PLAIN');
  client.authenticate('alice', true);
  client.handshake('PLAIN');
  t.is(client.principal, 'User:alice');
  client.authenticate('bob', true);
  t.is(client.principal, 'User:bob');
});

test('a token without a header counts once the broker serves a request', (t) => {
  const client = session();
  client.handshake('PLAIN');
  t.true(client.bareToken(plain));
  t.is(client.principal, null);
  client.served();
  t.is(client.principal, 'User:alice');
});

test('who authenticated by a mechanism that hides it is not known', (t) => {
  const client = session();
  client.handshake('GSSAPI');
  client.authenticate(null, true);
  t.is(client.principal, null);
});

for (const [sessionLifetimeMs, errorCode, lifetimeMillis] of [
  [60_000, 0, 60_000],
  [0, 0, undefined],
  [60_000, 58, undefined],
]) {
  test(`a login that the broker answers with error ${errorCode} and ${sessionLifetimeMs} ms lasts ${lifetimeMillis ?? 'without end'}`, async (t) => {
    let told: number | undefined;
    const login = saslAuthenticate(2, '\0ann\0pass', '', errorCode);
    const script = [
      saslHandshake(1, 'PLAIN'),
      { ...login, response: { ...login.response, sessionLifetimeMs: sessionLifetimeMs as number } },
    ];
    const reader = new ClusterReader(
      [
        {
          every({ session }) {
            told = session.login?.lifetimeMillis;
          },
        },
      ],
      new Scope(null),
    );
    await observe([captureOf({ script })], reader);
    t.is(told, lifetimeMillis);
  });
}
