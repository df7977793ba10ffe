import test from 'ava';
import { BROKER, TOPIC } from '../../../src/protocol/schema/enums.ts';
import { secretStartIn, secretStartInKey } from '../../../src/protocol/schema/secret-texts.ts';

/** `|` marks where the secret begins. A text without it has none. */
function marked(example: string): { text: string; start: number | null } {
  return { text: example.replace('|', ''), start: example.includes('|') ? example.indexOf('|') : null };
}

for (const example of [
  'org.apache.kafka.common.security.plain.PlainLoginModule required |username="admin" password="x";',
  'com.example.Login SUFFICIENT\n  |user_alice = "x";',
  'password=|x',
  "user='bob' PASSWORD =| 'x'",
  'retention.ms=1,ssl.key.password=|x,segment.ms=2',
  'jdbc:postgresql://db/app?user=bob&keyStorePassword=|x',
  '{"user": "bob", "clientSecret":| "x"}',
  'https://bob:|x@registry.example.com',
  '-----BEGIN ENCRYPTED PRIVATE KEY-----|\nMIIE',
  'compact,delete',
  'a=b,c=d',
  'password',
  'password.min.length=8',
  'TOKEN://:9092,SECRET://broker:9093',
  'TOKEN:SASL_SSL,SECRET:SSL',
  'https://idp.example.com:8443/token?scope=kafka&user=bob@example.com',
  'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,DEFAULT',
  'a password is required for this topic',
  'org.apache.kafka.common.security.plain.PlainLoginModule required;',
  '-----BEGIN CERTIFICATE-----\nMIIE',
]) {
  const { text, start } = marked(example);
  test(`the value ${JSON.stringify(example)} has ${start === null ? 'no' : 'a'} secret`, (t) => {
    t.is(secretStartIn(text), start);
  });
}

for (const [resourceType, example] of [
  [TOPIC, 'ssl.keystore.password=|x'],
  [TOPIC, 'ssl.keystore.password:|x'],
  [TOPIC, ' ssl.keystore.password |x'],
  [TOPIC, 'retention.ms=1,ssl.key.password=|x'],
  [BROKER, 'listener.name.sasl.plain.sasl.jaas.config=|Module required password="x";'],
  [BROKER, 'plugin.pin=|1234'],
  [BROKER, 'ssl.keystore.password'],
  [BROKER, 'plugin.pin'],
  [BROKER, 'log.retention.ms=1000'],
  [BROKER, 'retention.ms=1000'],
  [BROKER, 'password.encoder.iterations=4096'],
  [TOPIC, 'team.owner=payments'],
] as const) {
  const { text, start } = marked(example);
  test(`the key ${JSON.stringify(example)} of resource type ${resourceType} has ${start === null ? 'no' : 'a'} secret`, (t) => {
    t.is(secretStartInKey(resourceType, text), start);
  });
}
