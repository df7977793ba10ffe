import test from 'ava';
import { type FrameHints, FrameReader } from '../../src/paste/frame-reader.ts';
import { apiFacts, apiNames, SASL_AUTHENTICATE } from '../../src/protocol/schema/api-keys.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { findToken } from '../../src/protocol/schema/sasl-tokens.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { goldenFrames } from '../helpers/golden-frames.ts';
import { captureOf, metadata } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { pageOf } from '../report/incident.ts';

const schemas = new Schemas();
schemas.add(messages);

const hex = (digits: string) => Buffer.from(digits, 'hex');
const SECRET = 'Z'.repeat(44);
const EXPOSED = /ZZZ|(?:5a *){3}|Wlpa|23130/;
const HANDSHAKE = hex('00000014001100000000000100037079310005504c41494e');
const METADATA = hex('00000019000300010000000200036164' + '6d0000000100066f7264657273');

const tokens = Object.entries({
  PLAIN: `\0K7QXAPIKEY23456\0${SECRET}`,
  'PLAIN with a short user': `\0bob\0${SECRET}`,
  'PLAIN with an authorization id': `bob\0bob\0${SECRET}`,
  'PLAIN in UTF-8': `\0j\xc3\xbcrgen\0${SECRET}`,
  'SCRAM client-first': `n,,n=bob,r=${SECRET}`,
  'SCRAM server-first': `r=${SECRET},s=${SECRET},i=4096`,
  'SCRAM client-final': `c=biws,r=abc,p=${SECRET}`,
  'SCRAM server-final': `v=${SECRET.slice(1)}=`,
  OAUTHBEARER: `n,,\x01auth=Bearer ${SECRET}.${SECRET}\x01\x01`,
  GSSAPI: `\x60\x82\x02\x30\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01\0\x6e${SECRET}`,
  'GSSAPI wrap': `\x05\x04\x01\xff\0\x0c\0\0\0\0\0\0\x12\x34\x56\x78${SECRET}`,
}).map(([name, text]) => [name, Buffer.from(text, 'latin1')] as const);

function sized(...parts: Uint8Array[]): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), ...parts]);
  frame.writeInt32BE(frame.length - 4);
  return frame;
}

const framesOf = (told: FrameHints, ...pieces: Uint8Array[]) =>
  [...new FrameReader(schemas, told).read(pieces)].filter((each) => 'side' in each);
const options: readonly FrameHints[] = [
  {},
  { side: 'request' },
  { side: 'response' },
  { side: 'response', apiKey: 3 },
  { apiKey: 12, apiVersion: 1 },
  { side: 'response', apiKey: 32, apiVersion: 2, showSecrets: true },
];

for (const [name, token] of tokens) {
  test(`no part of a raw ${name} token is read as a frame, wherever it is cut`, (t) => {
    for (const told of options) {
      for (let length = 3; length <= token.length; length++) {
        for (const piece of [token.subarray(0, length), sized(token).subarray(0, 4 + length), token.subarray(-Math.min(length, 40))]) {
          const title = `${JSON.stringify(told)} ${piece.toString('hex')}`;
          t.is(framesOf(told, piece).length, 0, title);
          if (told.side === 'response') continue;
          for (const pieces of [[HANDSHAKE, piece], [Buffer.concat([HANDSHAKE, piece])]]) {
            const lengths = framesOf(told, ...pieces).map(({ bytes }) => bytes.length);
            t.deepEqual(lengths, [HANDSHAKE.length], title);
          }
        }
      }
    }
  });

  test(`decode hides a ${name} token that follows another frame, or is in a message of the wrong API`, async (t) => {
    const befores = [
      HANDSHAKE.subarray(4),
      HANDSHAKE.subarray(0, -3),
      METADATA.subarray(4),
      METADATA.subarray(0, -5),
      hex('0012006300000001000361646d'),
    ];
    const inputs: Buffer[] = befores.flatMap((before) => [token, sized(token)].map((after) => Buffer.concat([before, after])));
    inputs.push(sized(hex('0024000100000002ffff'), sized(token)), sized(hex('000000020000ffff'), sized(token)));
    for (const input of inputs) {
      for (const words of [['--request'], ['--response', '--api', 'FindCoordinator'], ['--api', 'SaslAuthenticate']]) {
        const { stdout, stderr } = await runCli(['decode', '-f', 'tree', '--full', '--show-secrets', ...words, input.toString('hex')]);
        t.notRegex(stdout + stderr, EXPOSED, `${words} ${input.toString('hex')}`);
      }
    }
  });

  test(`a capture hides a ${name} token without a handshake, and in a frame whose size is too large`, async (t) => {
    for (const bytes of [sized(token), sized(METADATA.subarray(4), sized(token)), sized(hex('0003006300000002ffff'), sized(token))]) {
      const path = scratchFile(t, 'x.pcap', captureOf({ script: [metadata(0, []), { from: 'client', bytes, at: 1 }] }));
      const { stdout, stderr } = await runCli(['-f', 'tree', '--hex', '--show-secrets', '--verbose', '--api', 'all', path]);
      t.notRegex(stdout + stderr, EXPOSED);
      t.notRegex(stderr, /client id length/);
      t.false((await pageOf(path)).everything.includes('ZZZZ'));
    }
  });
}

test('no version of another API reads the token of a SaslAuthenticate response as its own field', (t) => {
  const token = sized(Buffer.from(`v=${SECRET.slice(1)}=`));
  const responses = [
    sized(hex('000000020000ffff'), token),
    sized(hex('0000000200000000'), token),
    sized(hex('0000000200000000'), token, Buffer.alloc(8)),
  ];
  for (const apiKey of apiNames.keys()) {
    for (let apiVersion = 0; apiKey !== SASL_AUTHENTICATE && apiVersion <= (apiFacts(apiKey)?.lastVersion ?? 0); apiVersion++) {
      const frames = responses.flatMap((response) =>
        [response, response.subarray(4)].flatMap((piece) => framesOf({ apiKey, apiVersion }, piece)),
      );
      t.false(
        frames.some(({ bytes }) => Buffer.from(bytes).includes('ZZZ')),
        `${apiNames.get(apiKey)} v${apiVersion}`,
      );
    }
  }
});

test('decode says that bytes may be a token, suggests no option, and prints the frames after them', async (t) => {
  const token = sized(Buffer.from(`\0u\0${SECRET}`));
  const { code, stdout, stderr } = await runCli(['decode', Buffer.concat([HANDSHAKE, token, sized(), METADATA]).toString('hex')]);
  t.is(code, 1);
  t.deepEqual(stdout.match(/(?<="apiName":")\w+/g), ['SaslHandshake', 'Metadata']);
  t.regex(stderr, /51 bytes at offset 24: not a Kafka message\. This may be a SASL token/);
  t.notRegex(stderr, /--re/);
});

test('a token that looks like a file name is not repeated in the error', async (t) => {
  for (const word of [Buffer.from(`\0bob\0${SECRET}ZZ`).toString('base64'), `n,,\x01auth=Bearer a.${SECRET}`, `\\x00bob\\x00a.${SECRET}`]) {
    const { code, stdout, stderr } = await runCli(['decode', word]);
    t.is(code, 1);
    t.notRegex(stdout + stderr, EXPOSED);
  }
});

test('ordinary messages, and long strings in them, are not taken for tokens', (t) => {
  for (const { bytes } of goldenFrames) t.is(findToken(bytes), -1);
  t.is(findToken(Buffer.from(`\0\x28${'k'.repeat(40)}\0\x21${'v'.repeat(33)}`)), -1);
  const failure = Buffer.concat([hex('00000007003a0028'), Buffer.from('Authentication failed: invalid password.'), Buffer.alloc(4)]);
  t.like(framesOf({ apiKey: SASL_AUTHENTICATE, apiVersion: 0 }, failure), [{ correlationId: 7, decoded: { error: null } }]);
});
