import type { KeyDocsTable } from './key-docs.ts';

/** Keys that mean the same in brokers and clients: `DefaultSslEngineFactory`. */
export const tlsKeyDocs: KeyDocsTable = {
  'ssl.keystore.type': {
    text: "How this side's certificate and private key are stored: JKS, PKCS12 or PEM.",
    dependsOn: ['ssl.keystore.location'],
  },
  'ssl.keystore.password': {
    text: 'Opens the file at ssl.keystore.location. It must not be set for a PEM file.',
    dependsOn: ['ssl.keystore.location', 'ssl.keystore.type'],
  },
  'ssl.key.password': {
    text: 'Decrypts the private key itself. For JKS and PKCS12, ssl.keystore.password is used if this is not set.',
    dependsOn: ['ssl.keystore.location'],
  },
  'ssl.truststore.type': {
    text: 'How the trusted certificates are stored: JKS, PKCS12 or PEM.',
    dependsOn: ['ssl.truststore.location'],
  },
  'ssl.truststore.password': {
    text: 'Opens the file at ssl.truststore.location. It must not be set for a PEM file.',
    dependsOn: ['ssl.truststore.location', 'ssl.truststore.type'],
  },
  'ssl.enabled.protocols': {
    text: 'The TLS versions that this side accepts. The handshake fails if the other side has none of them.',
    dependsOn: ['ssl.protocol'],
  },
  'ssl.cipher.suites': {
    text:
      "Restricts TLS to these cipher suites; if none are listed, the JVM's defaults apply. The handshake fails if the other side has " +
      'none of them.',
    dependsOn: ['ssl.enabled.protocols'],
  },
};
