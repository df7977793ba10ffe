import type { WriteStream } from 'node:tty';
import test from 'ava';
import { execute } from '../../../../src/cli/execute.ts';
import { summary } from '../../../../src/index.ts';
import type { Segment } from '../../../../src/pipeline/net/segment.ts';
import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import type { ScriptedConnection } from '../../../helpers/lab.ts';
import { runCli, withStreams } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { repeated, scripted } from '../../../helpers/tcp-script.ts';
import { exchanges, handshake, on, timeouts } from '../../../helpers/tcp-situations.ts';
import { worsened } from '../../../helpers/worsened.ts';
import { captureFrom, segmentsIn, timeOf } from '../../../property/rewritten.ts';
import { clientHello, rawText, read } from '../connections/connection-lab.ts';
import { findingsIn } from '../scene.ts';

/** The client port of the connection that loses one direction. */
const ONE_WAY_PORT = 45_000;
const BROKER_PORT = 9092;

const describeConfigsEverySecond = () => [1, 2, 3, 4, 5, 6].map((second) => read(second));
const oneWayConnection = () => connectionFrom('app', describeConfigsEverySecond(), { client: `10.0.0.9:${ONE_WAY_PORT}` });
const completeConnection = () => connectionFrom('sidecar', describeConfigsEverySecond());

type Lacking = 'requests' | 'responses';

/** Whether a segment travels in the direction of {@link oneWayConnection} that the capture lacks. */
function isDropped({ sourcePort, destinationPort }: Segment, lacking: Lacking): boolean {
  return ONE_WAY_PORT === (lacking === 'requests' ? sourcePort : destinationPort);
}

async function segmentsWithout(lacking: Lacking, connections: ScriptedConnection[]): Promise<Segment[]> {
  const segments = await segmentsIn(connections);
  return segments.filter((segment) => !isDropped(segment, lacking));
}

/** The titles of the findings, and each kind of data that the summary reports as not captured, with its count. */
async function summaryOf(capture: Uint8Array) {
  const rows = await summary(capture);
  const unread = rows.flatMap((row) => (row.type === 'capture' ? row.unread : []));
  return {
    findings: rows.flatMap((row) => (row.type === 'finding' ? `${row.severity}: ${row.title}` : [])),
    missing: unread.flatMap(({ reason, diagnostic, count }) => (reason === 'not-captured' ? `${diagnostic} ${count}` : [])),
  };
}

for (const lacking of ['requests', 'responses'] as const) {
  const notice = 'notice: Only one direction of 1 connection was captured';
  const missing = [`${lacking}-not-captured 1`];

  test(`a connection without its ${lacking} has no gaps, and is only a notice if another connection is complete`, async (t) => {
    const segments = await segmentsWithout(lacking, [completeConnection(), oneWayConnection()]);
    t.deepEqual(await summaryOf(captureFrom(segments)), { findings: [notice], missing });

    const start = timeOf(segments[0] as Segment);
    const withoutHandshakes = segments.filter((segment) => timeOf(segment) > start + 2.5);
    t.deepEqual(await summaryOf(captureFrom(withoutHandshakes)), { findings: [notice], missing });
  });

  test(`a capture without any ${lacking} is a problem, and fails --strict`, async (t) => {
    const capture = captureFrom(await segmentsWithout(lacking, [oneWayConnection()]));
    const captured = lacking === 'requests' ? 'responses' : 'requests';

    t.deepEqual(await summaryOf(capture), { findings: [`problem: The capture is incomplete: it has only the ${captured}`], missing });
    t.is((await runCli(['--strict', scratchFile(t, 'a.pcap', capture)])).code, 3);
  });

  test(`packet loss is still a problem beside a connection without its ${lacking}`, async (t) => {
    const segments = await segmentsWithout(lacking, [completeConnection(), oneWayConnection()]);
    const responses = segments.filter(({ sourcePort, payloadLength }) => sourcePort === BROKER_PORT && payloadLength > 0);
    const lostResponse = responses.filter(({ destinationPort }) => destinationPort !== ONE_WAY_PORT)[2];

    const result = await summaryOf(captureFrom(segments.filter((segment) => segment !== lostResponse)));

    t.deepEqual(result.findings, ['problem: The capture is incomplete: some TCP data is missing', notice]);
    t.deepEqual(result.missing.sort(), [...missing, 'tcp-gap 1']);
  });

  test(`missing ${lacking} are gaps if their direction appears later`, async (t) => {
    const segments = await segmentsIn([oneWayConnection()]);
    const bothDirectionsFrom = timeOf(segments[0] as Segment) + 3.5;
    const capturedSegments = segments.filter((segment) => !isDropped(segment, lacking) || timeOf(segment) > bothDirectionsFrom);

    const result = await summaryOf(captureFrom(capturedSegments));

    t.regex(result.missing.join(), /^tcp-gap /);
    t.notRegex(result.missing.join(), /not-captured/);
  });

  for (const words of [[], ['--api', 'Produce'], ['summary'], ['traffic'], ['trace']]) {
    test.serial(`without ${lacking}, kafka-dissect ${words.join(' ')} names the capture filter once`, async (t) => {
      const segments = await segmentsWithout(lacking, [completeConnection(), oneWayConnection()]);
      const file = scratchFile(t, 'a.pcap', captureFrom(segments));
      const errorTerminal = { columns: 100, isTTY: false } as WriteStream;

      const { stdout, stderr } = await withStreams((streams) =>
        execute([...words, file], { ...streams, terminal: { columns: 100, rows: 40 }, errorTerminal }),
      );

      const text = `${stdout} ${stderr}`.replaceAll(/\s+/g, ' ');
      t.is(text.match(/The capture filter may be/g)?.length, 1, text);
      t.is(text.match(/capture with -i any and the filter "tcp"/g)?.length, 1, text);
    });
  }
}

test('beside encrypted connections, responses in plain text without their requests need another filter and no key log', async (t) => {
  const tlsApplicationData = rawText(1.1, 'client', `\x17\x03\x03\x00\x40${'a'.repeat(0x40)}`);
  const encryptedConnection = { script: [clientHello, tlsApplicationData] };
  const capture = captureFrom(await segmentsWithout('requests', [encryptedConnection, oneWayConnection()]));
  t.deepEqual((await summaryOf(capture)).findings, ['notice: Only one direction of 1 connection was captured']);

  const file = scratchFile(t, 'a.pcap', capture);
  const { stderr } = await runCli(['--api', 'Metadata', file]);
  t.regex(stderr, /^kafka-dissect: Incomplete capture: 1 connection in one direction only.*capture filter.*need no key log/s);
  t.regex((await runCli([file])).stderr, /capture filter.*need no key log/s);
});

test('responses in plain text are not said to need no key log if an encrypted connection lacks its requests too', async (t) => {
  const responses = await worsened('test/data/answers/tls/tls-beside-plain.pcap.gz', ({ isRequest }) => !isRequest);
  const { stdout } = await runCli(['summary', '-f', 'table', scratchFile(t, 'a.pcap', responses)]);
  t.regex(stdout, /3 connections in one direction only/);
  t.notRegex(stdout, /need no key log/);
});

// The tests below script TCP segments as rows (see `scripted`). `1000 < 0 FIN` is a FIN without data from the server, at 1000 ms.

const codesOf = async (rows: readonly string[]) => (await findingsIn(scripted(rows))).map(({ code }) => code);

test("the server's FINs don't prove that it stopped if the capture lacks the client's packets", async (t) => {
  const closes = [0, 1, 2].flatMap((index) => on(`port=${40_000 + index}`, [...exchanges(3), '1000 < 0 FIN', '1001 > 0 FIN']));
  const refusals = [1, 2, 3].flatMap((index) => on(`port=${41_000 + index}`, [`${2000 * index} > 0 SYN`, `${2000 * index + 2} < 0 RST`]));
  t.true((await codesOf([...closes, ...refusals])).includes('broker-stopped'));

  const closesWithoutClientPackets = closes.map((row) => (row.includes('>') ? `${row} unseen` : row));
  t.false((await codesOf([...closesWithoutClientPackets, ...refusals])).includes('broker-stopped'));
});

const silentServers = {
  'ignores SYNs': [...repeated(3, 1000, (at) => [`${at} > 0 SYN`])],
  'died after the handshake': [...handshake(0), ...timeouts(10, { count: 6 })],
  'died before the capture began': timeouts(0, { count: 6 }),
};
for (const [what, rows] of Object.entries(silentServers)) {
  test(`no direction is missing if the server ${what}`, async (t) => {
    const { findings, missing } = await summaryOf(scripted(rows));
    t.deepEqual(missing, []);
    t.notRegex(findings.join(), /direction|has only/);
  });
}

test('the page of a client does not say that the capture lacks the responses of a dead server', async (t) => {
  const [request] = (await segmentsIn([connectionFrom('app', [ordersMetadata(0)])])).filter(({ payloadLength }) => payloadLength > 0);
  const { packet } = request as Segment;
  const transmissions = [0, 1, 3, 7, 15].map((after) => ({
    ...(request as Segment),
    packet: { ...packet, seconds: packet.seconds + after },
  }));

  const { stdout } = await runCli(['describe', 'client', 'app', '-f', 'table', scratchFile(t, 'a.pcap', captureFrom(transmissions))]);

  t.regex(stdout, /^Client "app"/);
  t.notRegex(stdout, /only the requests/);
});
