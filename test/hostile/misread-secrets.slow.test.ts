import test, { type ExecutionContext } from 'ava';
import { apiKeysOf, DESCRIBE_CONFIGS, ENVELOPE, SASL_AUTHENTICATE } from '../../src/protocol/schema/api-keys.ts';
import { alter, apiVersions, captureOf, frame, metadata, saslAuthenticate, saslHandshake } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { sweep } from '../helpers/sweep.ts';
import { damagedCaptures, ECHOES, SNAPSHOTS } from './damaged-secrets.ts';
import { CARRIERS, HASH, LONG_PASSWORD, NAME, PASSWORD, VALUE, type WrongExchange, wrongExchanges } from './misread-secrets.ts';
import { COMPLETE_VIEWS, hexadecimalForms, OTHER_VIEWS, outputOf, patternOf } from './output-views.ts';

const EDITS_PER_VERSION = Number(process.env['TEST_EDITS'] || 40);
/** Each paste takes a run of its own. */
const PASTE_STEP = 5;

const SECRETS = patternOf(PASSWORD, LONG_PASSWORD, HASH);
const SECRETS_AND_NAMES = patternOf(PASSWORD, LONG_PASSWORD, HASH, VALUE, NAME);

/** A capture with one connection for each exchange. */
function captureWith(exchanges: readonly WrongExchange[]): Uint8Array {
  const connections = exchanges.map(({ plan, request, response }, index) => ({
    client: `10.0.0.9:${10_000 + index}`,
    script: [
      plan.apiKey === SASL_AUTHENTICATE ? saslHandshake(index, 'PLAIN') : apiVersions(index, 'tool', '1'),
      { from: 'client' as const, at: index + 0.1, bytes: request },
      { from: 'server' as const, at: index + 0.2, bytes: response },
    ],
  }));
  return captureOf(...connections);
}

/** The titles of the exchanges that make a view reveal a secret, each with an excerpt. */
async function leaksIn(
  t: ExecutionContext,
  view: readonly string[],
  exchanges: readonly WrongExchange[],
  file?: string,
): Promise<string[]> {
  const output = await outputOf(t, view, file ?? scratchFile(t, 'part.pcap', captureWith(exchanges)));
  const at = output.search(view.includes('--redact=k') ? SECRETS_AND_NAMES : SECRETS);
  if (at < 0) return [];

  const leak = `${view.join(' ')}: ${JSON.stringify(output.slice(Math.max(0, at - 60), at + 20))}`;
  if (exchanges.length === 1) return [`${exchanges[0]?.title}: ${leak}`];

  const middle = exchanges.length >> 1;
  const leaks = [...(await leaksIn(t, view, exchanges.slice(0, middle))), ...(await leaksIn(t, view, exchanges.slice(middle)))];
  return leaks.length === 0 ? [leak] : leaks;
}

const TOKEN_APIS = apiKeysOf('CreateDelegationToken', 'DescribeDelegationToken');

/** A case of SECURITY.md: with a wrong correlation id, `decode` may guess another API, in which a delegation token looks like any bytes. */
function isUnpairedToken({ plan, response }: WrongExchange): boolean {
  return TOKEN_APIS.has(plan.apiKey) && Buffer.from(response).readInt32BE(4) !== 7;
}

/** The same for `decode`, which gets the frames with and without their size prefixes. */
async function leaksInPastes(exchanges: readonly WrongExchange[]): Promise<string[]> {
  const leaks: string[] = [];
  for (const [index, exchange] of sweep(exchanges.filter((_, index) => index % PASTE_STEP === 0).entries())) {
    if (isUnpairedToken(exchange)) continue;

    const { title, isEdit, request, response } = exchange;
    // Without a size prefix, `decode` guesses what a frame is, and random bytes can make it look like a request of another API.
    const start = index % 3 === 0 && !isEdit ? 4 : 0;
    const frames = [request, response].map((bytes) => Buffer.from(bytes).toString('hex', start));
    const { stdout, stderr } = await runCli(['decode', '-f', index % 2 === 0 ? 'tree' : 'ndjson', ...frames]);
    if (SECRETS.test(stdout + stderr + hexadecimalForms(stdout))) leaks.push(`${title}: decode ${frames.join(' ')}`);
  }
  return leaks;
}

for (const carrier of CARRIERS) {
  test.serial(`no mistake in ${carrier.title} reveals a secret`, async (t) => {
    const all = wrongExchanges(carrier, EDITS_PER_VERSION);
    const exchanges = [...all.filter(({ isEdit }) => !isEdit), ...sweep(all.filter(({ isEdit }) => isEdit))];
    const file = scratchFile(t, 'all.pcap', captureWith(exchanges));
    const views = [...COMPLETE_VIEWS, ...sweep(OTHER_VIEWS)];
    if (carrier.exchange.api === SASL_AUTHENTICATE) views.push(...COMPLETE_VIEWS.slice(0, 2).map((view) => [...view, '--show-secrets']));
    if (carrier.exchange.api === DESCRIBE_CONFIGS) views.push(['diff', '-f', 'table', 'captures/kafka2.8-franz-v4.pcap']);

    const leaks = await leaksInPastes(exchanges);
    for (const view of views) leaks.push(...(await leaksIn(t, view, exchanges, file)));
    t.deepEqual(leaks, []);
  });
}

test.serial('a pasted SaslAuthenticate response that is also a valid Produce request does not reveal its token', async (t) => {
  const request = '0000002200240001000000070004746f6f6c000000106e2c2c6e3d616c6963652c723d616263';
  // The token is two bytes longer than its length says, and lacks the ",s=" of SCRAM.
  const token = Buffer.from(`r=abc,sxx=${PASSWORD},i=4096`).toString('hex');
  const response = `00000039000000070000ffff00000023${token}0000000000000000`;

  const { stdout, stderr } = await runCli(['decode', '-f', 'tree', request, response]);
  t.regex(stdout, /^SaslAuthenticateResponse/m);
  t.notRegex(stdout + stderr + hexadecimalForms(stdout), SECRETS);
});

test.serial('a pasted refusal that is also the header of a Produce request does not reveal the password that it quotes', async (t) => {
  const password = Buffer.from(PASSWORD).toString('hex');
  const request = `0000003f002c0001000000070004746f6f6c0002040231021173736c2e6b65792e70617373776f72640015${password}00000000`;
  // Two bytes are missing, so the error code 40 is where a request has the length of its client id.
  const quote = Buffer.from(`Invalid value ${PASSWORD} for ssl.key.password`).toString('hex');
  const response = `000000470000000700000000002838${quote}0402310000`;

  const { stdout, stderr } = await runCli(['decode', '-f', 'tree', request, response]);
  t.regex(stdout, /^IncrementalAlterConfigsResponse/m);
  t.notRegex(stdout + stderr + hexadecimalForms(stdout), SECRETS);
});

test.serial('a bearer token that is misread as the client id of another API is not printed', async (t) => {
  const { request } = saslAuthenticate(0, `n,,\x01auth=Bearer ${LONG_PASSWORD}\x01\x01`);
  const valid = frame(SASL_AUTHENTICATE, 2, 'request', { correlationId: 7, clientId: 'tool' }, request);
  const bytes = Buffer.from([...valid].toSpliced(4, 6));
  bytes.writeInt32BE(bytes.length - 4);
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [saslHandshake(0, 'PLAIN'), { from: 'client', at: 1, bytes }] }));

  const output = await outputOf(t, ['--api', 'all', '-f', 'ndjson'], file);
  t.true(output.includes('"clientId":"***"'));
  t.notRegex(output, SECRETS);
});

test.serial('the search for secrets finds those that --show-secrets prints, also in hex dumps and numbers', async (t) => {
  const exchanges = CARRIERS.filter(({ title }) => title.endsWith('(binary)')).flatMap((carrier) => wrongExchanges(carrier, 0));
  const output = await outputOf(
    t,
    ['--api', 'all', '-f', 'tree', '--hex', '--show-secrets'],
    scratchFile(t, 'a.pcap', captureWith(exchanges)),
  );
  t.regex(hexadecimalForms(output), SECRETS);
  t.regex(hexadecimalForms(`timestamp = ${HASH.readBigInt64BE(3)}`), SECRETS);
  t.regex(`name = "${PASSWORD.slice(3, 9)}"`, SECRETS);
});

test.serial('a size prefix that includes the next request does not reveal its password', async (t) => {
  const header = { correlationId: 7, clientId: 'tool' };
  const first = metadata(0, []);
  const write = alter(0, 'broker:1', [['ssl.key.password', 0, PASSWORD]]);
  const bytes = Buffer.concat([first, write].map(({ api, version, request }) => frame(api, version, 'request', header, request)));
  bytes.writeInt32BE(bytes.length - 4);
  const file = scratchFile(t, 'a.pcap', captureOf({ script: [apiVersions(0, 'tool', '1'), { from: 'client', at: 1, bytes }] }));

  for (const view of [...COMPLETE_VIEWS, ['report']]) t.notRegex(await outputOf(t, view, file), SECRETS);
  t.regex(await outputOf(t, ['--api', 'all', '-f', 'tree', '--hex', '--show-secrets'], file), SECRETS);
});

/** These print the error message or the bytes of a snapshot in their own way, so every run has them. */
const QUOTING_VIEWS = [['report'], ['timeline', '-f', 'table'], ['--api', 'all', '-f', 'tree', '--hex', '--show-records']];

for (const [title, scripts] of [
  ['an error message', ECHOES],
  ['a chunk of a snapshot', SNAPSHOTS],
] as const) {
  for (const [damage, capture] of Object.entries(damagedCaptures)) {
    test.serial(`${title} reveals no secret in a capture with ${damage}`, async (t) => {
      const file = scratchFile(t, 'a.pcap', capture(scripts));
      for (const view of [...COMPLETE_VIEWS, ...QUOTING_VIEWS, ...sweep(OTHER_VIEWS)]) {
        const output = await outputOf(t, view, file);
        const at = output.search(SECRETS);
        t.is(at, -1, `${view.join(' ')}: ${output.slice(Math.max(0, at - 100), at + 40)}`);
      }
      t.regex(await outputOf(t, ['--api', 'all', '-f', 'tree', '--full', '--hex', '--show-records', '--show-secrets'], file), SECRETS);
    });
  }
}

test.serial('an error message reveals no secret in a paste that lacks the request, or its end', async (t) => {
  for (const [{ api, version, request, response }] of ECHOES.filter(([{ api }]) => api !== ENVELOPE)) {
    const hexOf = (...args: Parameters<typeof frame>) => Buffer.from(frame(...args)).toString('hex');
    const asked = hexOf(api, version, 'request', { correlationId: 7, clientId: 'tool' }, request);
    const answered = hexOf(api, version, 'response', { correlationId: 7 }, response ?? {});

    for (const words of [
      ['--response', '--api', String(api), answered],
      [asked.slice(0, 80), answered],
    ]) {
      const { stdout, stderr } = await runCli(['decode', '-f', 'tree', '--full', ...words]);
      t.regex(stdout, /ErrorMessage .*\*{4}/, stderr);
      t.notRegex(stdout + stderr + hexadecimalForms(stdout), SECRETS);
    }
  }
});
