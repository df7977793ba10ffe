import { X509Certificate } from 'node:crypto';
import test from 'ava';
import { distinguishedName, readCertificate } from '../../../src/pipeline/tls/certificate.ts';

/** Subjects as OpenSSL prints them, and what `X500Principal.getName` of Java 17 returns for the same certificates. */
const names: readonly (readonly [subject: string, name: string | undefined])[] = [
  ['O=Acme, CN=worker#1', String.raw`CN=worker\#1,O=Acme`],
  [String.raw`O=Acme\, Inc., CN=billing`, String.raw`CN=billing,O=Acme\, Inc.`],
  [String.raw`O=a=b, CN=\#x + UID=7`, String.raw`CN=\#x+UID=7,O=a\=b`],
  [String.raw`street=Main St, CN=\ a \+ b\ `, String.raw`CN=\ a \+ b\ ,STREET=Main St`],
  [String.raw`O=back\\, CN=a\;\<\"q\"\>`, String.raw`CN=a\;\<\"q\"\>,O=back\\`],
  [String.raw`CN=a\09b`, 'CN=a\tb'],
  [String.raw`O=a\\41, CN=x`, String.raw`CN=x,O=a\\41`],
  ['', undefined],
  // Java writes this attribute as bytes, which the subject doesn't show.
  ['CN=x, emailAddress=a@b', undefined],
];

for (const [subject, name] of names) {
  test(`the principal of a certificate for "${subject}" is ${name === undefined ? 'unknown' : 'spelled as by Java'}`, (t) => {
    t.is(distinguishedName({ subject, notAfter: '' }), name);
  });
}

/** Made with `openssl req -x509 -subj / -addext subjectAltName=critical,DNS:broker.example,IP:10.0.0.1`. */
const WITHOUT_SUBJECT = `-----BEGIN CERTIFICATE-----
MIIBeDCCAR+gAwIBAgIUex1y9PowENndaDnhZ7WRd6nrhy0wCgYIKoZIzj0EAwIw
ADAeFw0yNzAxMDUxMjA1MzVaFw0zNzAxMDIxMjA1MzVaMAAwWTATBgcqhkjOPQIB
BggqhkjOPQMBBwNCAASzK4t3wnJAirGEztrclX5dfNyFupibOUX6h5GyvZvILD4J
B/AnHaHiPQiX6vfTPwsF6opdWMcI6AclQPujAPsuo3cwdTAdBgNVHQ4EFgQUwqnA
KisBeR3/a2M0Ux1N4FvB+E4wHwYDVR0jBBgwFoAUwqnAKisBeR3/a2M0Ux1N4FvB
+E4wDwYDVR0TAQH/BAUwAwEB/zAiBgNVHREBAf8EGDAWgg5icm9rZXIuZXhhbXBs
ZYcECgAAATAKBggqhkjOPQQDAgNHADBEAiA9TDshsHFWL5AZGmtimkhSCHGXsmC5
EHowaDy5saiqTwIgdcZXUSbdbj11wYd1ZF6YMkdg/SwKTlV853XvUoUx4gU=
-----END CERTIFICATE-----`;

test('a certificate with an empty subject keeps its expiry and its alternative names', (t) => {
  const { raw } = new X509Certificate(WITHOUT_SUBJECT);
  const lengths = Buffer.alloc(6);
  lengths.writeUIntBE(3 + raw.length, 0, 3);
  lengths.writeUIntBE(raw.length, 3, 3);
  t.deepEqual(readCertificate(Buffer.concat([lengths, raw]), false), {
    subject: '',
    notAfter: '2037-01-02T12:05:35.000Z',
    altNames: ['broker.example', '10.0.0.1'],
  });
});
