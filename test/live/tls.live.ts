import test from 'ava';
import { startKafka4 } from './broker.ts';
import { ALICE_PLAIN, ALICE_SCRAM, BOB_SCRAM, javaClient, librdkafka, nodeClient } from './clients.ts';
import { proveLive } from './proof.ts';

// The Java agent in the broker logs the TLS secrets of all connections, so decryption works for clients in any language.
proveLive(test, 'Kafka 4.3.0 over TLS', () => startKafka4('4.3.0', true), [
  { name: 'java-over-tls', client: javaClient('4.3.0', ALICE_PLAIN), version: 4 },
  { name: 'kafkajs-over-tls', client: nodeClient('describe-with-kafkajs.js', ALICE_SCRAM), version: 2 },
  { name: 'kafkajs-over-tls-refused', client: nodeClient('describe-with-kafkajs.js', BOB_SCRAM), version: 2 },
  { name: 'librdkafka-over-tls', client: librdkafka(ALICE_SCRAM), version: 1, needs: 'python3' },
]);
