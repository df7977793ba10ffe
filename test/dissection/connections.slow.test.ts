import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { TcpFlag } from '../../src/pipeline/net/segment.ts';
import { readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { describeConfigsRequest, describeConfigsResponse, frame, request, response, string } from '../helpers/kafka-script.ts';
import { type Conversation, concat, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { PcapngWriter } from '../helpers/pcapng.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../helpers/scratch.ts';

/** The packets of a connection on which requests and responses take turns. */
function connection(frames: readonly Uint8Array[], options: Partial<Conversation> = {}): Uint8Array[] {
  return tcpConversation({ messages: frames.map((bytes, at) => ({ from: at % 2 === 0 ? 'client' : 'server', bytes })), ...options });
}
const describes = (count: number) =>
  Array.from({ length: count }, (_, at) => [describeConfigsRequest(10 + at, 't'), describeConfigsResponse(10 + at, 't')]).flat();
const login = [
  request({ apiKey: 17, version: 1, correlationId: 1 }, [...string('PLAIN')]),
  response(1, [0, 0, 0, 0, 0, 0]),
  request({ apiKey: 36, version: 0, correlationId: 2 }, [...frame(Buffer.from('\0alice\0made-up'))]),
  response(2, [0, 0, 255, 255, 0, 0, 0, 0]),
];

/** One member of all rows of a type. */
async function column(args: readonly string[], type: string, member: string): Promise<unknown[]> {
  return columnOf(await runCli(args), type, member);
}

function columnOf({ stdout }: { stdout: string }, type: string, member: string): unknown[] {
  const lines = stdout.split('\n').filter(Boolean);
  return lines
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter((row) => row['type'] === type)
    .map((row) => row[member]);
}
const statuses = (...args: string[]) => column(args, 'exchange', 'status');
const principals = async (file: string) => (await column(['summary', file], 'client', 'principals')).flat().filter(Boolean);
const saved = (t: ExecutionContext, packets: Parameters<typeof pcapFile>[0]) => scratchFile(t, 'a.pcap', pcapFile(packets));

async function extract(t: ExecutionContext, ...args: string[]): Promise<string> {
  const file = join(scratchFolder(t), 'extract.pcapng');
  t.is((await runCli(['-w', file, ...args])).code, 0);
  return file;
}

test('an idle connection that is evicted keeps its user and stream, loses nothing, and is extracted whole', async (t) => {
  // A heap this small has room for only half of the other connections.
  const small = (...words: string[]) => spawnCli(words, { environment: { NODE_OPTIONS: '--max-old-space-size=80' } });
  const others = Array.from({ length: 8192 }, (_, at) =>
    connection([], { client: { address: '10.0.0.1', port: at + 1 }, close: false }).slice(0, 1),
  );
  const file = saved(t, connection([...login, ...describes(2)]).toSpliced(7, 0, ...others.flat()));
  t.deepEqual(columnOf(await small('summary', file), 'client', 'principals'), [['User:alice']]);
  const events = await small('--events', file);
  t.deepEqual(columnOf(events, 'exchange', 'stream'), [0, 0]);
  t.deepEqual(columnOf(events, 'summary', 'unread'), [[]]);
  const extracted = join(scratchFolder(t), 'extract.pcapng');
  await small('--api', 'all', '-w', extracted, file);
  t.deepEqual(await statuses('--api', 'all', extracted), Array(4).fill('complete'));
});

for (const handshake of [true, false]) {
  test(`both sides of a firewall that rewrites sequence numbers are read, counted once and extracted, ${handshake ? 'with' : 'without'} handshakes`, async (t) => {
    const behind = connection(describes(3), { handshake, clientIsn: 7e8, serverIsn: 25e8 });
    const file = saved(
      t,
      connection(describes(3), { handshake }).flatMap((packet, at) => [packet, behind[at] as Uint8Array]),
    );
    t.deepEqual(await statuses(file), Array(3).fill('complete'));
    t.deepEqual(await statuses('--show-copies', file), Array(6).fill('complete'));
    t.deepEqual(await column(['summary', file], 'client', 'requests'), [3]);
    t.deepEqual(await column(['summary', file], 'finding', 'code'), []);
    t.deepEqual(await statuses(await extract(t, file)), Array(3).fill('complete'));
    t.deepEqual(await statuses('--show-copies', await extract(t, '--show-copies', file)), Array(6).fill('complete'));
  });
}

test('two lossy taps whose clocks are 1.5 s apart fill in for each other, as files and as interfaces', async (t) => {
  const taps = [0, 1].map((tap) =>
    connection(describes(30))
      .map((bytes, at) => ({ tap, bytes, millis: 20 * at + 1500 * tap }))
      .filter((_, at) => at % 7 !== 3 + tap),
  );
  const files = taps.map((packets) =>
    saved(
      t,
      packets.map(({ bytes, millis }) => ({ bytes, seconds: Math.floor(millis / 1000), nanos: (millis % 1000) * 1e6 })),
    ),
  );
  const writer = new PcapngWriter();
  const blocks = taps.flat().map(({ tap, bytes, millis }) => writer.enhanced([...bytes], { interface: tap, time: BigInt(millis * 1000) }));
  const both = scratchFile(t, 'both.pcapng', concat(writer.section(), writer.interface(), writer.interface(), ...blocks));
  for (const captures of [files, [both], [await extract(t, both)]]) t.deepEqual(await statuses(...captures), Array(30).fill('complete'));
});

for (const options of [[], ['--redact']]) {
  test(`${[...options, '-w'].join(' ')}: the request after omitted SASL tokens is not mistaken for a token`, async (t) => {
    const all = ['--api', 'all', 'captures/kafka1.1-sarama-sasl-tokens-v1.pcap'];
    t.deepEqual(await statuses('--api', 'all', await extract(t, ...options, ...all)), await statuses(...all));
  });

  test(`${[...options, '-w'].join(' ')}: a user is anonymous only where no login can have been left out`, async (t) => {
    const after = async (packets: Uint8Array[]) => principals(await extract(t, ...options, saved(t, packets)));
    t.deepEqual(await after(connection([...login, ...describes(1)])), []);
    t.deepEqual(await after(connection(describes(1), { handshake: false })), []);
    t.deepEqual(await after(connection(describes(1))), ['User:ANONYMOUS']);
  });
}

for (const closedBy of ['client', 'server'] as const) {
  test(`--redact -w keeps when a connection opened, and when the ${closedBy} closed it`, async (t) => {
    const file = saved(t, connection(describes(2).slice(0, -1), { closedBy }));
    const edges = async (path: string) => {
      const segments = segmentsOf(await readPackets(path));
      return [TcpFlag.syn, TcpFlag.fin]
        .map((flag) => segments.find(({ flags }) => flags & flag))
        .map((each) => [each?.sourcePort, each?.packet.nanos]);
    };
    t.deepEqual(await edges(await extract(t, '--redact', file)), await edges(file));
  });
}

test('--redact -w does not turn a response that the capture lost into one that was never sent', async (t) => {
  const file = saved(t, connection(describes(2)).toSpliced(6, 1));
  t.deepEqual(await column([await extract(t, '--redact', file)], 'exchange', 'reason'), [undefined, 'gap']);
});
