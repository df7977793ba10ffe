import test from 'ava';
import { palette } from '../../src/output/theme.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';

const SIZE_LIMIT = 'captures/incident-max-message-bytes.pcap.gz';
const RETENTION = 'captures/incident-orders-retention.pcap.gz';
const HEALTHY = 'captures/kafka4.1-kafkajs-v2.pcap.gz';
const LAGGING = 'test/data/cluster/slow-consumer.pcap.gz';
const POSSIBLY_HUNG = 'test/data/progress/hung-for-100-seconds.pcap.gz';

const screenOf = async (...args: string[]) => String((await runInProcess(args, { columns: 120, rows: 50 })).stdout);
const tallyOf = async (...args: string[]) => /^What stands out: (.*)/m.exec(await screenOf('summary', '--no-color', ...args))?.[1] ?? '';

test('summary counts problems, security risks and notices', async (t) => {
  t.is(await tallyOf(RETENTION), '9 problems, 1 security risk, 12 notices');
  t.is(await tallyOf(HEALTHY), 'no known problem, 1 notice');
});

test('"no known problem" says when part of the capture was not read', async (t) => {
  t.regex(await tallyOf(HEALTHY, 'captures/kafka4.1-tls1.3.pcap'), /^no known problem, .*; part of the traffic could not be checked$/);
});

test('a finding with an "Unsure" line is a possible problem, which passes --fail-on problem', async (t) => {
  t.is(await tallyOf(POSSIBLY_HUNG), '1 possible problem');
  t.is((await runCli(['summary', '--fail-on', 'problem', POSSIBLY_HUNG])).code, 0);
});

for (const [line, expected] of [
  [`summary --client-id claims-api ${POSSIBLY_HUNG}`, 'Filter: --client-id claims-api (leaves out 1 possible problem)'],
  [`summary --group claims-readers ${POSSIBLY_HUNG}`, 'Filter: --group claims-readers'],
  [
    `summary --client-id claims-api ${POSSIBLY_HUNG} ${SIZE_LIMIT}`,
    'Filter: --client-id claims-api (leaves out 1 problem and 1 possible problem)',
  ],
] as const) {
  test(`${line} counts what its filter leaves out`, async (t) => {
    const [heading] = (await screenOf(...line.split(' '), '--no-color')).split('\n');
    t.is(heading, expected);
  });
}

test('no all-clear stands beside a problem that the filter leaves out', async (t) => {
  const withoutFindings = await screenOf('summary', '--no-color', '--topic', 'orders', SIZE_LIMIT);
  t.regex(withoutFindings, /No problem matches the filter, but the capture has 1 problem outside it/);
  t.notRegex(withoutFindings, /no known problem/);

  t.is(await tallyOf('--since', '00:20:09.5', SIZE_LIMIT), '1 problem outside the filter, 1 notice');
});

test('describe marks a possible problem', async (t) => {
  t.regex(await screenOf('describe', '--no-color', POSSIBLY_HUNG), /• {2}\[possible problem\] Group "claims-readers" /);
});

test('a possible problem is marked if only its title is shown', async (t) => {
  t.regex(
    await screenOf('summary', '--no-color', 'test/data/checkpoints/frozen-after-a-checkpoint.pcap.gz'),
    /• {2}\[possible problem\] Group "transfers" /,
  );
});

for (const capture of [SIZE_LIMIT, RETENTION, HEALTHY, LAGGING]) {
  test(`the count of problems in ${capture} agrees with --fail-on and --full`, async (t) => {
    const tally = await tallyOf('--full', capture);
    const problemCount = Number(/(\d+) problem/.exec(tally)?.[1] ?? 0);
    const riskCount = Number(/(\d+) security/.exec(tally)?.[1] ?? 0);
    t.is((await screenOf('summary', '--no-color', '--full', capture)).match(/^ {2}✖/gm)?.length ?? 0, problemCount);

    const { stderr } = await runCli(['summary', '--fail-on', 'problem', capture]);
    const failedCount = /--fail-on/.test(stderr) ? 1 + Number(/and (\d+) more problem/.exec(stderr)?.[1] ?? 0) : 0;
    t.is(failedCount, problemCount + riskCount);
  });
}

test('traffic begins with errors, and with the groups only if one is in trouble', async (t) => {
  const titlesOf = async (capture: string) =>
    (await screenOf('traffic', '--no-color', capture)).match(/^(Errors|Producers|Consumer lag)/gm);
  t.deepEqual(await titlesOf(SIZE_LIMIT), ['Errors', 'Producers', 'Consumer lag']);
  t.deepEqual(await titlesOf(LAGGING), ['Consumer lag', 'Producers']);
});

test('traffic lists batches that it could not count last, and not as errors', async (t) => {
  const screen = await screenOf('traffic', '--no-color', 'test/data/cluster/broker-killed.pcap.gz');
  t.deepEqual(screen.match(/^(Errors|Producers|Incomplete counts)/gm), ['Producers', 'Incomplete counts']);
});

test('summary, describe and trace give the same number of clients', async (t) => {
  const capture = 'test/data/routine/slow-during-a-handover.pcap.gz';
  t.regex(await screenOf('summary', '--no-color', '--full', capture), /\b36 clients seen/);
  for (const command of ['describe', 'trace'])
    t.regex(await screenOf(command, '--no-color', capture), /\b36 clients \(plus 8 inside brokers\)/);
});

test('a write is amber, and overrides, trees and bytes are not', async (t) => {
  const amber = new RegExp(`\u001b\\[(33|38;5;${palette.orange.cube})m`);
  const amberLines = async (...args: string[]) =>
    (await screenOf('--color', 'always', ...args)).split('\n').filter((line) => amber.test(line));
  t.true((await amberLines(SIZE_LIMIT)).some((line) => line.includes('altered topic invoices')));
  t.deepEqual(await amberLines('-c', '1', '--hex', RETENTION), []);
});
