import test from 'ava';
import { decodeFrame } from '../../../src/protocol/decode/decode-frame.ts';
import { encodingHint } from '../../../src/protocol/decode/encoding-hint.ts';
import { withoutMisreadSecrets } from '../../../src/protocol/decode/secret-masking.ts';
import { secretEntries } from '../../../src/protocol/decode/secrets.ts';
import { bodyValue } from '../../../src/protocol/decode/values.ts';
import { messages } from '../../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../../src/protocol/schema/schemas.ts';
import { clientIdMayBeSecret } from '../../../src/protocol/schema/secret-client-ids.ts';
import { maskingNote } from '../../../src/wording/encoding-notes.ts';
import { alter, describeConfigs, frame, metadata, replaceAll, type ScriptedExchange, saslAuthenticate } from '../../helpers/lab.ts';
import { planOf } from '../../helpers/messages.ts';

type Side = 'request' | 'response';
type Edit = (bytes: Buffer) => Buffer;

const schemas = new Schemas();
schemas.add(messages);

const bytesOf = (exchange: ScriptedExchange, side: Side) =>
  Buffer.from(frame(exchange.api, exchange.version, side, { correlationId: 7, clientId: 'tool' }, exchange[side] ?? {}));

function decodedOf(exchange: ScriptedExchange, side: Side, edit: Edit, { missingBytes = 0 } = {}) {
  const bytes = edit(bytesOf(exchange, side));
  bytes.writeInt32BE(bytes.length - 4);
  return decodeFrame(planOf(exchange.api, exchange.version, side, schemas), bytes, 0, bytes.length - missingBytes);
}

function shownText(...args: Parameters<typeof decodedOf>): string {
  const masked = withoutMisreadSecrets(decodedOf(...args), false);
  return JSON.stringify(bodyValue(masked, secretEntries(masked, false)));
}

const unchanged: Edit = (bytes) => bytes;
const padded: Edit = (bytes) => Buffer.concat([bytes, Buffer.alloc(3)]);
const withoutLastByte: Edit = (bytes) => bytes.subarray(0, -1);
const insertBefore =
  (text: string, back: number, ...inserted: number[]): Edit =>
  (bytes) =>
    Buffer.from([...bytes].toSpliced(bytes.indexOf(text) - back, 0, ...inserted));

const described = (...pairs: (readonly [string, string])[]) =>
  describeConfigs(
    0,
    'topic:orders',
    pairs.map(([key, value]) => ({ key, value })),
  );
const DIRS = ['log.dirs', '/data'] as const;
const RETENTION = ['retention.ms', '12345'] as const;
const VENDOR = ['vendor.tier', 'gold'] as const;

for (const [title, exchange, edit, shown, masked] of [
  ['a text that the end of the body confirms', described(RETENTION, DIRS), padded, ['orders', '12345', '/data'], []],
  ['a text that a later key confirms', described(DIRS, RETENTION), withoutLastByte, ['orders', '/data'], []],
  ['a number for a numeric key', described(DIRS, RETENTION), withoutLastByte, ['12345'], []],
  ['the default of a key', described(['cleanup.policy', 'delete']), withoutLastByte, ['delete'], []],
  ['the first name', described(), withoutLastByte, ['orders'], []],
  ['a text after the last known key', described(RETENTION, DIRS), withoutLastByte, ['log.dirs'], ['/data']],
  ['an unknown key that a later key confirms', described(VENDOR, DIRS), padded, ['vendor.tier'], ['gold']],
  ['an unknown key at the end', described(RETENTION, VENDOR), padded, ['12345'], ['vendor.tier', 'gold']],
  ['texts of one or two bytes', described(['a', '12']), padded, ['a', '12'], []],
  ['a valid message', described(DIRS, VENDOR), unchanged, ['/data', 'vendor.tier', 'gold'], []],
] as const) {
  test(`masking a response: ${title}`, (t) => {
    const text = shownText(exchange, 'response', edit);
    for (const word of shown) t.true(text.includes(`"${word}"`), `${word} in ${text}`);
    for (const word of masked) t.true(!text.includes(word) && text.includes(`"${'*'.repeat(word.length)}"`), `${word} in ${text}`);
  });
}

test('a valid message that the capture cut off is not masked', (t) => {
  const message = decodedOf(described(DIRS, VENDOR), 'response', unchanged, { missingBytes: 2 });
  t.is(message.error?.code, 'truncated');
  t.is(withoutMisreadSecrets(message, false), message);
});

test('a password is masked if an empty string before it makes it a key, although Kafka accepts that request', (t) => {
  const write = { ...replaceAll(0, 'broker:1', { 'ssl.key.password': 'my.secret', 'log.dirs': '/data' }), version: 0 };
  const emptyValueFirst = insertBefore('my.secret', 2, 0, 0);
  t.regex(JSON.stringify(bodyValue(decodedOf(write, 'request', emptyValueFirst), null)), /"name":"my\.secret"/);
  t.regex(shownText(write, 'request', emptyValueFirst), /"name":"\*{9}"/);
});

test('masking keeps the field, the offset and the hint, and leaves the original bytes alone', (t) => {
  const withoutHeaderTags: Edit = (bytes) => Buffer.from([...bytes].toSpliced(18, 1));
  const write = alter(0, 'broker:1', [
    ['ssl.keystore.password', 0, 'hunter2'.repeat(20)],
    ['log.dirs', 0, '/data'],
  ]);
  const message = decodedOf(write, 'request', withoutHeaderTags);
  const before = Buffer.from(message.bytes);
  const masked = withoutMisreadSecrets(message, false);

  t.deepEqual([masked.error?.path, masked.error?.offset], [message.error?.path, message.error?.offset]);
  t.deepEqual(encodingHint(masked), { kind: 'layout', mistakes: [{ kind: 'header', headerVersion: 1 }] });
  t.regex(maskingNote(masked) ?? '', /^masked \d+ fields? .*--show-secrets/);
  t.deepEqual(Buffer.from(message.bytes), before);
  t.is(withoutMisreadSecrets(message, true), message);
});

test('no option turns off the masking of a SASL token, and the note names none', (t) => {
  const masked = withoutMisreadSecrets(decodedOf(saslAuthenticate(0, '\0bob\0hunter2'), 'request', insertBefore('bob', 2, 99)), true);
  t.regex(maskingNote(masked) ?? '', /SASL token/);
  t.notRegex(maskingNote(masked) ?? '', /--show-secrets/);
});

test('a malformed message of another API is masked only if it shows a sign of a secret', (t) => {
  const hosts = (host: string) => shownText(metadata(0, [[1, host, 9092]]), 'response', withoutLastByte);
  t.regex(hosts('broker-1'), /"broker-1"/);
  t.notRegex(hosts('ssl.key.password hunter2'), /hunter2/);
});

for (const [title, clientId, apiKey, bytesAfter, mayBeSecret] of [
  ['an ordinary id', 'adminclient-1', 44, 80, false],
  ['a long id before a short token', 'a'.repeat(60), 36, 9, false],
  ['a zero byte in a Metadata request', 'a\0b', 3, 9, false],
  ['an id that is padded with zeros', 'tool\0\0\0\0\0\0', 44, 80, false],
  ['a zero byte in a DescribeConfigs request', 'a\0bcdefg', 32, 80, false],
  ['an id that includes the body of a write', 'ool\0\x02\x04\x021', 44, 80, true],
  ['a secret key under another API', 'ool\0\x11ssl.key.password\x05abcd', 3, 9, true],
  ['a bearer token', 'n,,\x01auth=Bearer abc', 36, 90, true],
  ['an HMAC in place of the id', 'h'.repeat(64), 39, 9, true],
] as const) {
  test(`a client id ${mayBeSecret ? 'may be' : 'is not'} a secret: ${title}`, (t) => {
    t.is(clientIdMayBeSecret(Buffer.from(clientId), apiKey, bytesAfter), mayBeSecret);
  });
}

test('the number in an error is masked only if the message shows a sign of a secret', (t) => {
  const errorOf = (...pairs: (readonly [string, string])[]) => {
    const message = decodedOf(described(...pairs), 'response', insertBefore('orders', -6, 127));
    return withoutMisreadSecrets(message, false).error?.message ?? '';
  };
  t.regex(errorOf(RETENTION), /^array count 126 /);
  t.regex(errorOf(['ssl.key.password', 'hunter2']), /^array count \*\* /);
});
