import { createCipheriv, createHmac } from 'node:crypto';
import test from 'ava';
import type { Direction } from '../../../src/pipeline/tcp/stream-sink.ts';
import { KeyLog } from '../../../src/pipeline/tls/key-log.ts';
import { SecretSearch } from '../../../src/pipeline/tls/secret-search.ts';
import { SecretStore } from '../../../src/pipeline/tls/secret-store.ts';
import { decrypt, type Piece } from '../../helpers/decrypt.ts';
import { amongOthers } from '../../helpers/old-tls.ts';

/** Encrypts records by RFC 8446, since Node can neither send a KeyUpdate nor skip record numbers. */
function peers(cipher: string, hash: string, keyBytes: number) {
  const secrets = [createHmac(hash, 'client').digest(), createHmac(hash, 'server').digest()] as const;
  const expand = (secret: Buffer, label: string, length: number) =>
    createHmac(hash, secret)
      .update(Buffer.from([0, length, 6 + label.length, ...Buffer.from(`tls13 ${label}`), 0, 1]))
      .digest()
      .subarray(0, length);
  return {
    cipher,
    keyLog: ['CLIENT', 'SERVER'].map((side, i) => `${side}_TRAFFIC_SECRET_0 ${'ab'.repeat(32)} ${secrets[i]?.toString('hex')}\n`).join(''),
    record(direction: Direction, number: number, text: string, { updates = 0, padding = 0 } = {}) {
      let secret: Buffer = secrets[direction];
      for (let i = 0; i < updates; i++) secret = expand(secret, 'traffic upd', secret.length);
      const nonce = expand(secret, 'iv', 12);
      nonce.writeBigUInt64BE(nonce.readBigUInt64BE(4) ^ BigInt(number), 4);
      const content = Buffer.from(`${text}\x17${'\0'.repeat(padding)}`);
      const header = Buffer.from([23, 3, 3, (content.length + 16) >> 8, content.length + 16]);
      const aead = createCipheriv(cipher as 'aes-128-gcm', expand(secret, 'key', keyBytes), nonce, { authTagLength: 16 }).setAAD(header);
      return { direction, bytes: Buffer.concat([header, aead.update(content), aead.final(), aead.getAuthTag()]) };
    },
  };
}

const aes128 = peers('aes-128-gcm', 'sha256', 16);
const aes256 = peers('aes-256-gcm', 'sha384', 32);
const chacha = peers('chacha20-poly1305', 'sha256', 32);
const texts = (pieces: readonly Piece[], keyLog: string) => decrypt(pieces, keyLog, false).content.map(String);
const lost = ({ direction, bytes }: { direction: Direction; bytes: Buffer }): Piece => ({ direction, missing: bytes.length });

for (const [{ cipher, keyLog, record }, number, updates] of [
  [aes128, 2 ** 40, 0],
  [aes256, 2 ** 32 - 1, 0],
  [aes128, 100_000, 1],
  [aes256, 100_000, 256],
  [chacha, 100_000, 0],
  [chacha, 1000, 8],
] as const) {
  test(`${cipher}: both sides are decrypted from record ${number} after ${updates} KeyUpdates`, (t) => {
    const pieces = [record(1, number, 'a', { updates }), record(0, number, 'b', { updates }), record(1, number + 1, 'c', { updates })];
    t.deepEqual(texts(pieces, keyLog), ['b', 'ac']);
  });
}

for (const { cipher, keyLog, record } of [aes128, aes256, chacha]) {
  test(`${cipher}: the secret is found with a record of any length and padding`, (t) => {
    for (const length of [1, 2, 14, 15, 16, 63, 64, 65, 1000, 16_380]) {
      const text = 'x'.repeat(length);
      for (const padding of [0, 3]) t.deepEqual(texts([record(0, 77, text, { padding })], keyLog), [text, '']);
    }
  });

  test(`${cipher}: a gap in an old connection has the length of the lost plaintext`, (t) => {
    const requests = [record(0, 500, 'a'), lost(record(0, 501, 'four')), lost(record(0, 502, 'seven..')), record(0, 503, 'b')];
    const responses = [lost(record(1, 700, 'five.')), record(1, 701, 'c')];
    t.deepEqual(decrypt([...requests, ...responses], keyLog, false).gaps, [[11], [5]]);
  });
}

const { keyLog, record } = aes256;

test('a lost KeyUpdate is a gap only if data was lost with it', (t) => {
  const gaps = (...data: Piece[]) =>
    decrypt([record(0, 9, 'a'), ...data, { direction: 0, missing: 27 }, record(0, 0, 'b', { updates: 1 })], keyLog, false).gaps[0];
  t.deepEqual([gaps(), gaps(lost(record(0, 10, 'four')))], [[], [4]]);
});

test('a TLS record is refused if its number is in the past, or beyond what the gap can hold', (t) => {
  for (const number of [499, 9000])
    t.deepEqual(texts([record(0, 500, 'a'), lost(record(0, 501, 'b')), record(0, number, 'c')], keyLog), ['a', '']);
});

test('a ClientHello that was not captured is not said to lack a server name', (t) => {
  t.like(decrypt([record(0, 5, 'a')], keyLog, false).facts, { decrypted: true, serverName: null, lacksServerName: undefined });
});

test('the secrets that OpenSSL logs after a KeyUpdate are valid lines of a key log', (t) => {
  const log = new KeyLog(new SecretStore());
  log.read(Buffer.from(keyLog.replaceAll('_0', '_N')));
  t.like(log, { foreignLines: 0, count: 0 });
});

/** A search among 100 other connections. `find` returns its outcome and its number of trials. */
function searchIn(text: string, maxTrials?: number) {
  const secrets = new SecretStore();
  const log = new KeyLog(secrets);
  log.read(Buffer.from(amongOthers(text, 100)));
  const search = new SecretSearch(secrets, maxTrials);
  const find = ({ bytes }: { bytes: Buffer }) => {
    const before = search.progress.trials;
    const steps = search.find({ record: bytes, senders: ['client'], random: null, isFirst: true, isFirstOfDirection: true });
    let step = steps.next();
    while (!step.done) step = steps.next();
    return [typeof step.value === 'string' ? step.value : 'found', search.progress.trials - before];
  };
  return { log, find };
}

test('a secret that has fitted a connection is tried last for the others', (t) => {
  const { find } = searchIn(keyLog);
  t.deepEqual(find(record(0, 5, 'a')), ['found', 51]);
  t.deepEqual(find(record(0, 5, 'a')), ['found', 101]);
});

test('the search includes secrets that are added to the key log later', (t) => {
  const { find, log } = searchIn('');
  t.is(find(record(0, 5, 'a'))[0], 'not-found');
  log.read(Buffer.from(keyLog));
  t.deepEqual(find(record(0, 5, 'a')), ['found', 1]);
});

test('a connection without a secret leaves trials for the basic search, which has a limit too', (t) => {
  const { find } = searchIn(keyLog, 256);
  t.deepEqual(find(aes128.record(0, 5, 'a')), ['limit-reached', 101 + 32]);
  t.deepEqual(find(record(0, 5, 'a')), ['found', 51]);
  t.deepEqual(find(record(0, 5, 'a')), ['limit-reached', 256 - 133 - 51]);
});
