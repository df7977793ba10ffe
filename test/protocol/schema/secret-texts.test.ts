// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Kafka's config providers have this syntax.

import test from 'ava';
import { isMaskedValue } from '../../../src/protocol/decode/inline-secrets.ts';
import { BROKER, TOPIC } from '../../../src/protocol/schema/enums.ts';
import { keyTable } from '../../../src/protocol/schema/generated/key-table.ts';
import { isSecretKey } from '../../../src/protocol/schema/secret-keys.ts';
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
  '-----BEGIN PGP PRIVATE KEY BLOCK-----|\nlQ',
  // Names.
  'PGPASSWORD=|x',
  'export AWS_SECRET_ACCESS_KEY=|x',
  'region=a,DBPassword=|x',
  's3Password=|x',
  '-Djavax.net.ssl.trustStorePassword=|x',
  'KAFKA_SASL_JAAS_CONFIG=|x',
  'Server=db;Uid=bob;Pwd=|x',
  'AccountName=a;AccountKey=|x',
  'REDIS_PASS=|x',
  'usePassword=true,password=|x',
  'password=|trueblue',
  'password=|"true love"',
  'password=|,x',
  // Assignments.
  String.raw`{"config":"{\"password\":|\"x\"}"}`,
  String.raw`"{\"config\":\"{\\\"password\\\" :| \\\"x\\\"}\"}"`,
  String.raw`{"config":"{\u0022password\u0022:|\u0022x\u0022}"}`,
  String.raw`{"config":"password\u003d|x"}`,
  String.raw`options=password\=|x`,
  "{'user': 'bob', 'password':| 'x'}",
  '"password" =| "x"',
  '[{"name": "DB_PASSWORD", "value":| "x"}]',
  'db:\n  user: bob\n  clientSecret:| x',
  String.raw`{"yaml":"user: bob\npassword:| x"}`,
  'user:bob,password:|x',
  'backup --user bob --password |x',
  'Authorization: Basic |Ym9iOng=',
  'Bearer |eyJhbGciOiJIUzI1NiJ9.e30.x',
  // JAAS.
  'a.PlainLoginModule required \\\n  |user_alice="x";',
  'a.PlainLoginModule \\\r\n required\\\r\n |user_alice="x";',
  'a.PlainLoginModule required |user_alice@example.com="x";',
  'a.PlainLoginModule required |user_alice "x";',
  'a.PlainLoginModule |user_alice="x";',
  'a.PlainLoginModule requierd |user_alice="x";',
  'KafkaServer { a.Login required\n|user_j\xc3\xbcrgen+1=x; };',
  'a.Login required |"user_a b"=x;',
  'a.PlainLoginModule "required" |pin=1;',
  'a.Login required |pin=1',
  'a.Login required |/* users */ user_alice="x";',
  'a.Login /* c */required|// users\nuser_alice="x";',
  'required |user_alice="x"',
  String.raw`{"jaas":"a.Login\nrequired\n\t|user_alice=\"x\";"}`,
  // URLs.
  'https://alice@example.com:|x@host/path',
  'redis://:|x@host',
  'https://bob:|p@ss:w?r#d@host',
  'https://bob:|@x@host',
  's3://AKIA:|ab/cd+ef@bucket',
  'https://bob:|1234@host',
  'https://bob:|9093@host',
  'https://bob:|2024#x@host',
  'https://bob:|12?x@host',
  'https://bob:|12,34@host:5432',
  'https://a,https://bob:|x@b',
  'https://bob#EXT#@corp:|x@host',
  'https://a:8443,https://bob:|x@b:8443',
  '1@CONTROLLER://a:9093,2@https://bob:|x@b',
  String.raw`{"url":"https:\/\/bob:|x@host"}`,
  String.raw`url=https\://bob\:|x@host`,
  'jdbc:oracle:thin:|scott/x@db:1521:app',
  'jdbc:sqlserver://db:1433;user=bob@corp;password=|x',
  // Ordinary values.
  '1@CONTROLLER://a:9093,2@CONTROLLER://b:9093',
  '1@CONTROLLER://a:19093,2@b:19093, 3@PLAINTEXT://c:19093',
  '1@CONTROLLER://[::1]:9093,2@CONTROLLER://[::2]:9093',
  '1@token:9093,2@secret:9093',
  'https://idp:8443?tenant=a@b',
  'https://idp:7001?tenant=a@b',
  'https://idp:8443#a@b',
  'https://idp?contact=mailto:a@b',
  'https://bob@idp:7001/users/a@b',
  'mongodb://a:27017,b:27017/app?appName=a@b',
  'jdbc:sqlserver://db:1433;user=bob@corp',
  'jdbc:oracle:thin:@db:1521/app',
  'file://C:/Users/a@b',
  '{"url":"http://a:7001","owner":"a@b"}',
  '{"url":"http://a","owner":"a@b"}',
  'User:alice@EXAMPLE.COM;User:CN=token,OU=secret',
  'RULE:[2:$1@$0](.*@EXAMPLE.COM)s/@.*//,DEFAULT',
  'PASSWORD://:9092,TOKEN://:9093',
  'PASSWORD:SASL_SSL, TOKEN: SSL',
  'token:100,secret:200,password:300',
  'arn:aws:secretsmanager:eu-west-1:1:secret:kafka',
  'password=${file:/etc/kafka/secrets.properties:db}',
  '${secret:kafka/db:password}',
  'https://bob:${env:DB}@host',
  '{"password": "", "token": null, "secret": false}',
  'bypass=cache,singlePass=1,partitionKey=id,nextPageToken=7,maxTokens=5,requirePassword=yes',
  'PASSWORD_FILE=/run/secrets/db',
  'backup --password-file /run/secrets/db --no-password --verbose',
  'approval required level=2',
  'auth="required" protocol="TLS";',
  'auth = required\nprotocol = "TLS"',
  'to rotate the password: see the wiki',
  "Unknown config 'db.password': not defined",
  'No LoginModule found for a.PlainLoginModule',
  'a.PlainLoginModule required ;',
  'Bearer authentication',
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
    if (start !== null) t.true(isMaskedValue(`${text.slice(0, start)}***`));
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

test("of Kafka's config keys, only those of type PASSWORD are named like secrets, and no default or list of valid values has one", (t) => {
  for (const line of keyTable.trim().split('\n')) {
    const [key = '', , , , type, defaultValue, , , validValues = ''] = line.split('|');
    t.is(isSecretKey(key), type === 'PASSWORD', key);
    t.is(secretStartIn(validValues), null, key);
    if (type !== 'PASSWORD') t.is(secretStartIn(`${key}=${defaultValue}`), null, key);
  }
});

test('the search for secrets takes linear time in crafted texts', (t) => {
  const starts = ['', 'password', 'password=', 'password"', '://', '://a:', '://a:1?', ' required', ' required a', 'LoginModule ', 'use'];
  const units = [' ', '\\', '\\n', 'a', '1', '.useA', '"', '://a:', ':\\/\\/a:', ' required', '\\nrequired', 'LoginModule', 'token=${env:'];
  const started = process.cpuUsage();
  for (const start of starts) for (const unit of units) secretStartIn(start + unit.repeat(50_000 / unit.length));

  // All of them need about 0.1 s. A single quadratic search would need several seconds.
  t.true(process.cpuUsage(started).user < 2_000_000);
});
