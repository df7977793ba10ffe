import test from 'ava';
import type { CaptureRow, FindingRow } from '../../src/index.ts';
import { summary } from '../../src/index.ts';
import { describeConfigsRequest, describeConfigsResponse, request, response } from '../helpers/kafka-script.ts';
import { concat, ethernet, Flag, ipv4, pcapFile, tcp } from '../helpers/packets.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

/** `from` and `to` are offsets in the sender's bytes. `acked` is an offset in the peer's bytes; without it, the ACK flag is not set. */
type Segment = readonly [sender: 'client' | 'server', from: number, to: number, acked: number | null, flags?: number, seconds?: number];

const REQUEST = describeConfigsRequest(1, 'orders');
const RESPONSE = describeConfigsResponse(1, 'orders', 1000);
const BYTES = { client: concat(REQUEST, describeConfigsRequest(2, 'orders')), server: RESPONSE };
const SENT = REQUEST.length;

/** A handshake, a request and the first 100 bytes of its response, followed by `segments`. */
function captureOf(segments: readonly Segment[], sent = BYTES): Uint8Array {
  const beginning: Segment[] = [
    ['client', -1, -1, null, Flag.syn],
    ['server', -1, -1, 0, Flag.syn],
    ['client', 0, SENT, 0],
    ['server', 0, 100, SENT],
  ];
  const packets = [...beginning, ...segments].map(([sender, from, to, acked, flags = 0, seconds = 0], index) => {
    const [own, peer] = sender === 'client' ? ([9, 1] as const) : ([1, 9] as const);
    const ports = { 1: 9092, 9: 40_000 };
    const segment = tcp(sent[sender].subarray(from, to), {
      sourcePort: ports[own],
      destinationPort: ports[peer],
      seq: own * 1e6 + from,
      ack: acked === null ? 0 : peer * 1e6 + acked,
      flags: flags | (acked === null ? 0 : Flag.ack),
    });
    const bytes = ethernet(ipv4(segment, { source: `10.0.0.${own}`, destination: `10.0.0.${peer}`, id: index }));
    return { bytes, seconds: 1_700_000_000 + seconds, nanos: index * 1e6 };
  });
  return pcapFile(packets);
}

const clientResets: Segment = ['client', SENT, SENT, 100, Flag.rst];
const CUT = 'connection-closed frame-incomplete 100';
const GAP_AND_CUT = ['not-captured tcp-gap 200', 'connection-closed frame-incomplete 300'];

const endings: Record<string, readonly [segments: readonly Segment[], unread: readonly string[]]> = {
  'the capture ends': [[], ['capture-edge frame-incomplete 100']],
  'the sender closes': [[['server', 100, 100, SENT, Flag.fin]], [CUT]],
  'the sender resets': [[['server', 100, 100, SENT, Flag.rst]], [CUT]],
  'the receiver resets': [[clientResets], [CUT]],
  'the receiver closes, and then answers with a reset': [
    [
      ['client', SENT, SENT, 0, Flag.fin],
      ['client', SENT + 1, SENT + 1, null, Flag.rst],
    ],
    [CUT],
  ],
  'more bytes are in flight when the receiver resets': [
    [clientResets, ['server', 100, 300, SENT]],
    [CUT, 'connection-closed tcp-dropped 200'],
  ],
  "the sender's FIN shows missing bytes": [[['server', 300, 300, SENT, Flag.fin]], GAP_AND_CUT],
  "the sender's reset shows missing bytes": [[['server', 300, 300, SENT, Flag.rst]], GAP_AND_CUT],
  "the receiver's reset acknowledges missing bytes": [[['client', SENT, SENT, 300, Flag.rst]], GAP_AND_CUT],
  'the receiver acknowledges missing bytes, and then resets': [
    [
      ['client', SENT, SENT, 300],
      ['client', SENT, SENT, null, Flag.rst],
    ],
    GAP_AND_CUT,
  ],
  "a FIN after the receiver's reset shows missing bytes": [
    [clientResets, ['server', 300, 300, SENT, Flag.fin]],
    [CUT, 'not-captured tcp-dropped 200'],
  ],
  'the side that seemed to reset sends another request': [
    [clientResets, ['client', SENT, 2 * SENT, 100]],
    [CUT, `undecodable tcp-dropped ${SENT}`],
  ],
  'the sender goes on long after the reset': [
    [clientResets, ['server', 100, 300, SENT, 0, 10]],
    [CUT, 'undecodable tcp-dropped 200'],
  ],
};

for (const [title, [segments, expected]] of Object.entries(endings)) {
  const isComplete = expected.every((each) => /^(capture-edge|connection-closed) /.test(each));

  test(`a result is ${isComplete ? 'complete' : 'incomplete'} if, during a response, ${title}`, async (t) => {
    const rows = await summary(captureOf(segments));
    const { unread } = rows.find((row) => row.type === 'capture') as CaptureRow;
    t.deepEqual(
      unread.map(({ reason, diagnostic, bytes }) => `${reason} ${diagnostic} ${bytes}`),
      [...expected],
    );
    const findings = rows.filter((row): row is FindingRow => row.type === 'finding' && row.code === 'capture-incomplete');
    t.is(findings.length, expected.filter((each) => each.includes('tcp-gap')).length);

    const path = scratchFile(t, 'ending.pcap', captureOf(segments));
    for (const command of ['summary', 'describe', 'timeline']) {
      const { stdout } = await runCli([command, '-f', 'table', path]);
      t.is(/Incomplete capture: |Not decoded: /.test(stdout), !isComplete, stdout);
    }
    const { stderr } = await runCli([path]);
    t.is(/ {2}lost +nothing/.test(stderr) && !stderr.includes('warning'), isComplete, stderr);
  });
}

test('a response that a reset cut off is counted as skipped, and stays in `lost` and in --strict', async (t) => {
  const path = scratchFile(t, 'reset.pcap', captureOf([clientResets]));
  t.regex(
    (await runCli(['summary', '-f', 'table', path])).stdout,
    /^Skipped 100 B of requests or responses that were unfinished when their connection closed\.$/m,
  );
  const { code, stdout, stderr } = await runCli(['--strict', '--events', path]);
  t.is(code, 3);
  t.regex(stdout, /"unread":\[\{"reason":"connection-closed","diagnostic":"frame-incomplete","count":1,"bytes":100\}\]/);
  t.regex(stderr, /^ {2}skipped +100 bytes of requests or responses that were unfinished when their connection closed$/m);
});

test('the bytes before the first request of a connection that began earlier are at the edge of the capture', async (t) => {
  const rows = await summary('captures/incident-max-message-bytes.pcap.gz');
  const { unread } = rows.find((row) => row.type === 'capture') as CaptureRow;
  const skipped = unread.find(({ diagnostic }) => diagnostic === 'frames-skipped');
  t.is(skipped?.reason, 'capture-edge');
});

for (const [api, apiKey, version, expected] of [
  ['Metadata', 3, 20, ['undecodable']],
  ['ApiVersions', 18, 9, []],
] as const) {
  test(`${api} in an unsupported version ${expected.length > 0 ? 'counts' : "doesn't count"} as unread, and is no loss`, async (t) => {
    const client = concat(REQUEST, request({ apiKey, version, correlationId: 2 }));
    const server = concat(RESPONSE, response(2, [0, 0, 0, 0]));
    const rest: Segment[] = [
      ['server', 100, RESPONSE.length, SENT],
      ['client', SENT, client.length, RESPONSE.length],
      ['server', RESPONSE.length, server.length, client.length],
    ];
    const capture = captureOf(rest, { client, server });
    const { unread } = (await summary(capture)).find((row) => row.type === 'capture') as CaptureRow;
    t.deepEqual(
      unread.map(({ reason }) => reason),
      [...expected],
    );
    const { code, stdout } = await runCli(['summary', '--strict', '-f', 'table', scratchFile(t, 'version.pcap', capture)]);
    t.is(code, 0);
    t.is(stdout.includes('Not decoded: 1 exchange of an unsupported version'), expected.length > 0, stdout);
  });
}

test('gaps in a capture without Kafka are no problem', async (t) => {
  const packets = [0, 100, 300].map((seq, id) => {
    const segment = tcp(new Uint8Array(100).fill(0xee), { sourcePort: 40_000, destinationPort: 5432, seq, ack: 1, flags: Flag.ack });
    return { bytes: ethernet(ipv4(segment, { id })), seconds: 1_700_000_000, nanos: id * 1e6 };
  });
  const findings = (await summary(pcapFile(packets))).filter((row): row is FindingRow => row.type === 'finding');
  t.deepEqual(
    findings.map(({ code, severity }) => `${severity} ${code}`),
    ['notice capture-incomplete', 'notice capture-incomplete'],
  );
});
