// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Kafka's config providers have this syntax.

import test from 'ava';
import { isMaskedValue } from '../../../src/protocol/decode/inline-secrets.ts';
import { BROKER, TOPIC } from '../../../src/protocol/schema/enums.ts';
import { keyTable } from '../../../src/protocol/schema/generated/key-table.ts';
import { isSecretKey, mayBeSecretKey } from '../../../src/protocol/schema/secret-keys.ts';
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
  'Authorization:| Basic Ym9iOng=',
  'with the header Authorization: Token |x',
  'Accept:json,X-API-Key:|x',
  'headers=X-Auth-Token:|x',
  'curl -H "Private-Token:| x" host',
  '- name: DB_PASSWORD\n  value:| x',
  'Bearer |eyJhbGciOiJIUzI1NiJ9.e30.x',
  // XML.
  '<server><username>a</username><password>|x</password></server>',
  '<wsse:Password Type="a/b#PasswordText">|x</wsse:Password>',
  '<entry key="db.password">|x</entry>',
  '<property><name>fs.s3a.secret.key</name>\n  <value>|x</value></property>',
  '<property name="password" value=|"x"/>',
  // A name and its value, in any order and with other fields.
  '<property value=|"x" name="password"/>',
  '<p name="user" value="bob"/><p value=|"x/><p" type="text" name="password"/><p value="1" name="port"/>',
  '<p name="user" value="bob"/><p name="password" type="text" value=|"x"/>',
  '<p name="debug" value="true" /><p type="text" name="password" final="1" value=|"x"/>',
  '<add value=|"name=x" key="ApiKey"/>',
  '<property><value>|x</value>\n  <name>fs.s3a.secret.key</name></property>',
  '<p><name>a</name><value>1</value></p><p>\n  <name>password</name><final>true</final><value |type="text">x</value></p>',
  '[{"value": "bob", "name": "DB_USER"}, {"value":| "x}", "name": "DB_PASSWORD"}]',
  '- value: bob\n  name: DB_USER\n- value:| x\n  name: DB_PASSWORD',
  'value=|x,name=password',
  '<property value="/etc/a" name="passwordFile"/>',
  '[{"name": "A", "value": "1"}, {"name": "DB_PASSWORD", "valueFrom": {"name": "db", "key": "password"}}, {"name": "B", "value": "2"}]',
  // Escapes.
  'https://idp/cb?next=client_id%3Da%26client_secret%3D|x',
  'next=client_secret%253d|x',
  'to=https%3A%2F%2Fbob%3A|x%40host',
  'https://bob:|12%2Fx@host',
  '{&quot;password&quot;:|&quot;x&quot;}',
  '&lt;password&gt;|x&lt;/password&gt;',
  String.raw`\u003cpassword\u003e|x`,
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
  'jdbc:oracle:thin:|c##scott/x:y@//db:1521/app',
  'bob:|x@tcp(db:3306)/app',
  'dsn=bob:|x@/app',
  'https://a.blob.core.windows.net/c?sv=2022-11-02&amp;sig=|x',
  'https://s3.amazonaws.com/b?X-Amz-Date=1&X-Amz-Signature=|x',
  // Ordinary values.
  'oauth2=a,sha256=b,maxTokens2=c',
  'https://host/page?design=a&sigma=b',
  'signature=SHA256withRSA',
  'https://idp/cb?next=topic%3Dorders',
  '100%,50%',
  '<server><passwordFile>/etc/a</passwordFile></server>',
  '<a><password></password><secret>false</secret><token/></a>',
  '<property><name>fs.s3a.endpoint</name><value>a</value></property>',
  '<fields><field>password</field><field>id</field></fields>',
  'password -> hash',
  'Accept:json,X-Request-Id:a',
  'my-secret:9092,vault-token:8200',
  '${aws-secret:kafka/db}',
  'team:a@example.com',
  'root@tcp(db:3306)/app',
  'jdbc:oracle:thin:@//db:1521/app',
  'RULE:[2:$1@$0](.*)s/@/_/',
  'Topic authorization failed.',
  'kafka_enable_authorization=on',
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

const SPELLINGS: readonly ((words: string[]) => string)[] = [
  (words) => words.join('.'),
  (words) => words.join('_').toUpperCase(),
  (words) => words.map(capitalized).join('-'),
  (words) => words.map(capitalized).join(''),
];
const FORMS: readonly ((name: string) => string)[] = [
  (name) => `a=1&${name}=§`,
  (name) => `{"${name}": "§"}`,
  (name) => `a: 1\n${name}: §`,
  (name) => `<a><${name}>§</${name}></a>`,
  (name) => `<a name="${name}" value="§"/>`,
  (name) => `<name>${name}</name><value>§</value>`,
  (name) => `<a value="§" name="${name}"/>`,
  (name) => `<a name="${name}" type="text" value="§"/>`,
  (name) => `<value>§</value><name>${name}</name>`,
  (name) => `{"value": "§", "name": "${name}"}`,
  (name) => `- value: §\n  name: ${name}`,
];
const ESCAPINGS: readonly ((text: string) => string)[] = [
  (text) => text,
  (text) => JSON.stringify(text),
  (text) => encodeURIComponent(text),
  (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;'),
];

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

for (const [phrase, isSecret] of [
  ['db password', true],
  ['client secret', true],
  ['x api key', true],
  ['redis pwd', true],
  ['http authorization', true],
  ['password file', false],
  ['partition key', false],
  ['next page token', false],
  ['cache bypass', false],
] as const) {
  test(`the name "${phrase}" is ${isSecret ? 'secret' : 'ordinary'} in every spelling, form and escaping, also with a number`, (t) => {
    const names = SPELLINGS.flatMap((spell) => ['', '2', '_10'].map((number) => spell(phrase.split(' ')) + number));
    for (const name of names) {
      t.is(isSecretKey(name), isSecret, name);
      if (isSecret) t.true(mayBeSecretKey(Buffer.from(name), 0, name.length), name);

      for (const text of FORMS.flatMap((form) => ESCAPINGS.map((escaped) => escaped(form(name).replace('§', 'hunter'))))) {
        const shown = text.slice(0, secretStartIn(text) ?? text.length);
        t.is(shown.includes('hunter'), !isSecret, text);
        if (isSecret) t.true(isMaskedValue(`${shown}***`), text);
      }
    }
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
  const starts = [
    '',
    'password',
    'password=',
    'password"',
    '://',
    '://a:',
    '://a:1?',
    ' required',
    ' required a',
    'LoginModule ',
    'use',
    '<',
    'jdbc:oracle:a:',
    'value=a name=',
  ];
  const units = [
    ' ',
    '\\',
    '\\n',
    'a',
    '1',
    '.useA',
    '"',
    '://a:',
    ':\\/\\/a:',
    ' required',
    '\\nrequired',
    'LoginModule',
    'token=${env:',
    '25',
    '%25',
    ' a:',
    '<a ',
    'A',
    ' value= name=',
  ];
  for (const text of starts.flatMap((start) => units.map((unit) => start + unit.repeat(50_000 / unit.length)))) {
    const started = process.cpuUsage();
    secretStartIn(text);
    // A text needs milliseconds. A quadratic search would need several seconds.
    t.true(process.cpuUsage(started).user < 1_000_000, text.slice(0, 40));
  }
});
