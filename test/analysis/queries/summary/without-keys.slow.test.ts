import { readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { summary } from '../../../../src/library/analyses.ts';
import { type CrowdStep, crowd } from '../../../helpers/crowd.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { runCli, runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFolder } from '../../../helpers/scratch.ts';
import { repeated, scriptedPackets } from '../../../helpers/tcp-script.ts';
import { exchange, exchanges, handshake, on, silence } from '../../../helpers/tcp-situations.ts';
import { recordTls } from '../../../helpers/tls-recording.ts';

const PAUSES = 'test/data/tls/encrypted-broker-pauses.pcap.gz';
const TIMEOUTS = 'test/data/tls/handshakes-time-out.pcap.gz';
const WITH_HANDSHAKES = 'captures/kafka4.1-tls1.3.pcap';
const TABLE = ['summary', '-f', 'table'];

const printed = async (...words: string[]) => (await runCli(words)).stdout;

function fileOf(t: ExecutionContext, rows: readonly string[]): string {
  const path = join(scratchFolder(t), 'scripted.pcap');
  writeFileSync(path, pcapFile(scriptedPackets(rows)));
  return path;
}

async function headersOf(...given: Parameters<typeof summary>) {
  const paths = (await summary(...given)).filter((row) => row.type === 'path');
  return paths.sort((one, other) => other.server.localeCompare(one.server)).map(({ fromHeaders }) => fromHeaders);
}

for (const command of ['', 'summary', 'summary --full', 'traffic', 'trace', 'timeline', 'describe', 'describe broker 10.91.0.12:9093']) {
  test(`without keys, "kafka-dissect ${command}" gives the remedy once`, async (t) => {
    const words = command === '' ? [] : [...command.split(' '), '-f', 'table'];
    for (const terminal of [null, { columns: 80, rows: 50 }]) {
      const { stdout, stderr } = await runInProcess([...words, '--no-color', PAUSES], terminal);
      const text = `${stdout}${stderr}`.replace(/\s+/g, ' ');
      t.is(text.match(/with --keylog/g)?.length, 1, text);
      t.regex(text, /before the capture.*capture again.*cannot decrypt this file/);
      t.notRegex(text, /0 Kafka connections|no request to this broker|requests were seen|described or set(?! in)/);
    }
  });
}

test('the remedy for captured handshakes begins with an existing key log', async (t) => {
  const text = await printed(...TABLE, WITH_HANDSHAKES);
  t.regex(text, /logged during the capture, give that file with --keylog.*capture again/);
  t.notRegex(text, /before the capture/);
});

test('path rows, summary, the broker page and the report agree on a pausing broker', async (t) => {
  const [pausing, healthy] = await headersOf(PAUSES);
  t.like(pausing, { oldConnections: 3, newConnections: 0, silences: 4, replyTime: { connections: 2 }, backToBack: { connections: 1 } });
  t.like(healthy, { oldConnections: 4, silences: 0, longestSilenceMs: null });
  for (const words of [TABLE, ['describe', 'broker', '10.91.0.12:9093', '-f', 'table'], ['report', '-o', '-']])
    t.true(
      /3 old, 0 new.*1\.1\sms \(2 conn.*500\sms \(1 conn.*4 times, up to 2\.9\ss \(at 05:3.*pipelined/s.test(
        await printed(...words, PAUSES),
      ),
      words[0],
    );
});

test('the page of a broker denies no errors or changes if its requests are encrypted', async (t) => {
  t.notRegex(await printed('describe', 'broker', '10.91.0.12:9093', '-f', 'table', PAUSES), /were seen/);
});

test('--redact keeps the numbers and times from TCP headers', async (t) => {
  const pausing = async (redact: boolean) => (await headersOf(PAUSES, { redact })).filter((each) => each?.silences);
  t.deepEqual(await pausing(true), await pausing(false));
});

test('a time range selects the reply times and silences', async (t) => {
  const slow = repeated(12, 1000, (at) => [`${20_000 + at} > 100`, `${20_200 + at} < 50`]);
  const file = fileOf(t, [...exchanges(40), ...on('port=40001', exchanges(40)), ...silence(5000, 2500), ...slow]);
  t.like(await headersOf(file), [{ replyTime: { medianMs: 5 }, silences: 1, longestSilenceMs: 2500 }]);
  t.like(await headersOf(file, { filter: { since: '+15s' } }), [{ replyTime: { medianMs: 200 }, silences: 0 }]);
});

const writes = repeated(50, 200, (at) => [`${5000 + at} > 100`, `${5002 + at} < 0`]);
for (const [what, rows, isSilent] of [
  ['writers that may use acks=0', [...exchanges(12), ...writes], false],
  ['such writers that then get Metadata', [...exchanges(12), ...writes, ...exchange(15_000)], false],
  ['such writers that then close', [...exchanges(12), ...writes, '15000 > 0 FIN'], false],
  ['long polls', [...exchanges(40), ...repeated(4, 5010, (at) => [`${3000 + at} > 100`, `${3002 + at} < 0`, `${8002 + at} < 50`])], false],
  ['a reply that the capture lacks', [...exchanges(40), '3000 > 100', '3002 < 0', '3005 < 50 unseen', ...exchange(9000)], false],
  ['writers that always got replies', [...exchanges(40), ...writes], true],
] as const) {
  test(`headers show ${isSilent ? 'a' : 'no'} silent server for ${what}`, async (t) => {
    const file = fileOf(t, [...rows, ...on('port=40001', rows)]);
    t.is((await printed(...TABLE, file)).includes('broker-unresponsive'), isSilent);
    t.like(await headersOf(file), [{ silences: Number(isSilent) }]);
  });
}

const CLOSES: readonly [string, (at: number) => string[], RegExp | null][] = [
  ['an idle timeout', (at) => [`${at + 6015} < 0 FIN`], /4 × +10\.0\.0\.9 +10\.0\.0\.1:9093 +server +when idle for 6 s/],
  ['a request timeout', (at) => [`${at + 5000} > 100`, `${at + 7000} > 0 FIN`], /client +2 s after the client's last data, without/],
  ['a maximum age', (at) => [...exchange(at + 7900), `${at + 8000} < 0 FIN`], /server +8 s after they opened/],
  ['different times', (at) => [`${2 * at + 6000} < 0 FIN`], null],
  ['a process that exits', () => ['900000 > 0 FIN'], null],
];
for (const [what, end, expected] of CLOSES) {
  test(`the table of closes ${expected ? 'shows' : 'leaves out'} ${what}`, async (t) => {
    const rows = repeated(4, 10_000, (at) => on(`port=${40_000 + at / 10_000}`, [...handshake(at), ...exchange(at + 10), ...end(at)]));
    const text = await printed(...TABLE, fileOf(t, rows));
    if (expected === null) t.notRegex(text, /closed in the same way/);
    else t.regex(text, expected);
  });
}

test('ClientHellos that the client gave up on are one finding, and no failed attempts besides', async (t) => {
  t.false((await summary(TIMEOUTS)).some((row) => row.type === 'failure'));
  const text = await printed(...TABLE, TIMEOUTS);
  t.regex(text, /✖ +\[still going on\] 14 TLS handshakes .* 982 ms to 1 s/);
  t.regex(text, /handshakes that failed.*\n.*\n +13 × +10\.91\.0\.104 /);
  t.notRegex(text, /plain text|closed in the same way/);
});

test('--redact covers the tables from headers, and keeps their words', async (t) => {
  const text = await printed(...TABLE, TIMEOUTS, '--redact');
  t.regex(text, /from TCP headers alone.*median reply.*6 old, 14 new/s);
  t.notRegex(text, /10\.91\.|example/);
});

test('the table of failed handshakes has the names in a refused certificate', async (t) => {
  const { sent } = await recordTls([{ from: 0, content: Buffer.from('x') }], {
    server: { maxVersion: 'TLSv1.2', cert: readFileSync('test/data/tls/names.cert.pem') },
  });
  const hellos = sent.slice(
    0,
    sent.findIndex(({ direction }, at) => at > 0 && direction === 0),
  );
  const certificateUnknown = { direction: 0, bytes: Buffer.from([21, 3, 3, 0, 2, 2, 46]) } as const;
  const steps = [...hellos, certificateUnknown].map(
    ({ direction, bytes }): CrowdStep =>
      (link) =>
        link.send(direction, bytes),
  );
  const file = join(scratchFolder(t), 'refused.pcapng');
  await writeFile(file, crowd(1, steps));
  t.regex(await printed(...TABLE, file), /CN=other\.example \(other\.example, 192\.0\.2\.7\).*asked for broker\.example/);
  t.notRegex(await printed(...TABLE, file, '--redact'), /other\.example|192\.0\.2\.7/);
});
