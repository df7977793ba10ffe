// What TCP shows of a connection must also reach the Kafka stage through TLS and after a PROXY header. All captures lack the handshakes.

import test, { type ExecutionContext } from 'ava';
import { WAIT_NANOS_UNSEEN } from '../../../src/limits.ts';
import { innerConnection, type TcpConnection } from '../../../src/pipeline/tcp/stream-sink.ts';
import { type Conversation, pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { sampleMessages } from '../../helpers/sample-capture.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls } from '../../helpers/tls-recording.ts';

type Messages = Conversation['messages'];

/** Two requests precede the first response. They are so far apart that the first is delivered before the server has been seen. */
const plaintext = [0, 2, 1, 3, 4, 5].map((at) => sampleMessages(3)[at] as Messages[number]);
const SECONDS_BETWEEN_PACKETS = 2 * (WAIT_NANOS_UNSEEN / 1e9);
const proxyHeader = { from: 'client', bytes: Buffer.from('PROXY TCP4 203.0.113.24 192.0.2.2 51544 9092\r\n') } as const;

async function encrypted() {
  // The first exchange only separates the others from the handshake and the session tickets.
  const all = [...sampleMessages(1), ...plaintext];
  const { sent, keyLog } = await recordTls(
    all.map(({ from, bytes }) => ({ from: from === 'client' ? 0 : 1, content: Buffer.from(bytes) })),
  );
  const messages: Messages = sent.map(({ direction, bytes }) => ({ from: direction === 0 ? 'client' : 'server', bytes }));
  return { messages: messages.slice(-plaintext.length), keyLog };
}

const transports = {
  'in plaintext': () => ({ messages: plaintext, keyLog: null }),
  'after a PROXY header': () => ({ messages: [proxyHeader, ...plaintext], keyLog: null }),
  'under TLS': encrypted,
};

/** One packet for each message. */
function packetsOf(messages: Messages, server = { address: '192.0.2.2', port: 9092 }) {
  return tcpConversation({ messages, server, handshake: false, close: false });
}

async function dissect(t: ExecutionContext, packets: readonly Uint8Array[], keyLog: string | null) {
  const capture = pcapFile(packets.map((bytes, at) => ({ bytes, seconds: 1_700_000_000 + SECONDS_BETWEEN_PACKETS * at })));
  const options = keyLog === null ? [] : ['--keylog', scratchFile(t, 'keys', keyLog)];
  const { stdout, stderr } = await runCli([...options, scratchFile(t, 'capture.pcap', capture)]);
  const lines = stdout.trim().split('\n');
  return { exchanges: lines.map((line) => JSON.parse(line)), stderr };
}

for (const [title, record] of Object.entries(transports)) {
  test(`a redirected connection has the address of the broker, not of the sidecar, ${title}`, async (t) => {
    const { messages, keyLog } = await record();
    const withSidecar = packetsOf(messages, { address: '127.0.0.1', port: 15001 });
    const packets = packetsOf(messages).map((packet, at) => (messages[at]?.from === 'client' ? (withSidecar[at] as Uint8Array) : packet));

    const { exchanges } = await dissect(t, packets, keyLog);
    t.deepEqual(
      exchanges.map(({ server, status }) => `${server} ${status}`),
      new Array(3).fill('192.0.2.2:9092 complete'),
    );
  });

  test(`a capture of only the requests says that the responses are missing, ${title}`, async (t) => {
    const { messages, keyLog } = await record();
    const packets = packetsOf(messages).filter((_, at) => messages[at]?.from === 'client');

    const { exchanges, stderr } = await dissect(t, packets, keyLog);
    t.is(exchanges.length, 3);
    t.regex(stderr, /responses-not-captured: only one direction was captured/);
  });
}

test('an inner connection shows the outgoing direction that a later packet reveals', (t) => {
  const tcp = { outgoingDirection: null } as TcpConnection;
  const inner = innerConnection(tcp, { opener: null, hasKnownStart: () => false, seqAt: () => null });

  Object.assign(tcp, { outgoingDirection: 1 });
  t.is(inner.outgoingDirection, 1);
});
