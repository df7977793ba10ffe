import { randomBytes } from 'node:crypto';
import { getCiphers } from 'node:tls';
import test from 'ava';
import { TrafficKeys } from '../../../src/pipeline/tls/aead-keys.ts';
import { decrypt } from '../../helpers/decrypt.ts';
import { sameValue } from '../../helpers/same-value.ts';
import { type Conversation, ecdsa, recordTls, rsa } from '../../helpers/tls-recording.ts';

const conversation: Conversation = [
  { from: 0, content: Buffer.from('a request') },
  { from: 1, content: randomBytes(40_000) },
  { from: 0, content: randomBytes(17_000) },
  { from: 1, content: Buffer.from('an answer') },
];
const said = [0, 1].map((from) => Buffer.concat(conversation.filter((each) => each.from === from).map(({ content }) => content)));
/** SSL_OP_NO_ENCRYPT_THEN_MAC of OpenSSL's ssl.h. */
const MAC_THEN_ENCRYPT = 1 << 19;

/** Suites of TLS 1.2 that OpenSSL speaks with a certificate alone, by its names. */
const certificateSuites = getCiphers()
  .map((name) => name.toUpperCase())
  .filter((name) => /^(ECDHE-|DHE-RSA-|AES)/.test(name) && !/PSK|CCM|ARIA|CAMELLIA/.test(name));

for (const suite of ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256']) {
  test(`TLS 1.3 with ${suite} is decrypted`, async (t) => {
    const recording = await recordTls(conversation, { client: { ciphers: suite } });
    t.is(recording.suite, suite);
    const { content, facts } = decrypt(recording.sent, recording.keyLog);
    sameValue(t, content, said);
    t.like(facts, { version: 'TLSv1.3', cipher: suite, serverName: 'broker.example', reason: null, decrypted: true });
    t.like(facts.certificate, { subject: 'C=CH, O=Example, CN=broker.example' });
  });
}

test.serial('without a loss, no sequence number of TLS 1.3 is searched for', async (t) => {
  const recording = await recordTls(conversation);
  const { seek } = TrafficKeys.prototype;
  TrafficKeys.prototype.seek = () => t.fail('a record was searched for');
  t.teardown(() => {
    TrafficKeys.prototype.seek = seek;
  });

  sameValue(t, decrypt(recording.sent, recording.keyLog).content, said);
});

for (const [name, secureOptions] of [
  ['', 0],
  [', content authenticated before it is encrypted', MAC_THEN_ENCRYPT],
] as const) {
  for (const suite of certificateSuites.filter((each) => secureOptions === 0 || !/GCM|CHACHA20/.test(each))) {
    test(`TLS 1.2 with ${suite} is decrypted${name}`, async (t) => {
      const certificate = suite.includes('ECDSA') ? ecdsa : rsa;
      const ciphers = `${suite}:@SECLEVEL=0`;
      const recording = await recordTls(conversation, {
        client: { ciphers, maxVersion: 'TLSv1.2', secureOptions },
        server: { ciphers, ...certificate, dhparam: 'auto' } as object,
      });
      const { content, facts } = decrypt(recording.sent, recording.keyLog);
      sameValue(t, content, said);
      t.like(facts, { version: 'TLSv1.2', cipher: recording.suite, reason: null });
    });
  }
}
