import test from 'ava';
import type { SummaryRecord } from '../../../src/contract/records.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { type Link, longCapture } from '../../helpers/long-capture.ts';
import { Flag } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls, type TlsRecording } from '../../helpers/tls-recording.ts';

// Needs its own process: it has a top-level await.

type Sent = TlsRecording['sent'];

const exchanges = [1, 2, 3].flatMap((id) => [
  { from: 0 as const, content: Buffer.from(describeConfigsRequest(id, 'orders')) },
  { from: 1 as const, content: Buffer.from(describeConfigsResponse(id, 'orders')) },
]);
const TLS_1_2 = { client: { maxVersion: 'TLSv1.2' } } as const;
const [busy, busy12, idle, idle12] = await Promise.all([
  recordTls(exchanges),
  recordTls(exchanges, TLS_1_2),
  recordTls([]),
  recordTls([], TLS_1_2),
]);
const handshakeSecrets = busy.keyLog.replaceAll(/^.*_TRAFFIC_SECRET_0 .*\n/gm, '');

function replay(link: Link, sent: Sent): Link {
  for (const { direction, bytes } of sent) link.send(direction, bytes);
  return link;
}

const whole = (sent: Sent) => (link: Link) => replay(link.open(), sent).close();
/** The last messages of `busy`. The first and the last of them are cut to the given part. */
const part = (count: number, start: number, end?: number): Sent =>
  busy.sent.slice(-count).map(({ direction, bytes }, at) => ({
    direction,
    bytes: bytes.subarray(at === 0 ? start : 0, at === count - 1 ? end : undefined),
  }));
const allButLast = busy.sent.slice(0, -1);

const cases: readonly (readonly [title: string, write: (link: Link) => void, keyLog: string | null, unread: readonly string[]])[] = [
  ['no key log', whole(busy.sent), null, ['no-key-log']],
  ['no key log for TLS 1.2', whole(busy12.sent), null, ['no-key-log']],
  ['an empty key log', whole(busy.sent), '', ['empty-key-log']],
  ['the key log of another connection', whole(busy.sent), idle.keyLog, ['no-secret']],
  ['a key log with only the secrets of the handshake', whole(busy.sent), handshakeSecrets, ['no-secret']],
  ['a connection that is older than the key log', (link) => replay(link, part(4, 0)), idle.keyLog, ['no-handshake']],
  ['a connection without application data', whole(idle.sent), idle.keyLog, []],
  ['a connection without application data or key log', whole(idle.sent), null, []],
  ['a TLS 1.2 connection without application data or key log', whole(idle12.sent), null, []],
  ['a client that leaves during the handshake', whole(busy.sent.slice(0, 2)), null, []],
  ['a capture that begins inside a request', (link) => replay(link, part(6, 10)), busy.keyLog, ['capture-edge']],
  ['a capture that begins inside a response', (link) => replay(link, part(5, 10)), busy.keyLog, ['capture-edge']],
  ['a capture that ends inside a record', (link) => replay(link.open(), [...allButLast, ...part(1, 0, 30)]), busy.keyLog, ['capture-edge']],
  [
    'a connection that is reset inside a record',
    (link) => replay(link.open(), [...allButLast, ...part(1, 0, 30)]).packet(0, Flag.rst | Flag.ack),
    busy.keyLog,
    ['connection-closed'],
  ],
  [
    'a packet that is missing from the last record',
    (link) => {
      replay(link.open(), [...allButLast, ...part(1, 0, 30)]).unseen = 1;
      replay(link, part(1, 30)).unseen = null;
      link.close();
    },
    busy.keyLog,
    ['not-captured'],
  ],
];

for (const [title, write, keyLog, expected] of cases) {
  test(`the unread TLS data with ${title} is: ${expected.join() || 'none'}`, async (t) => {
    const capture = scratchFile(
      t,
      'a.pcapng',
      longCapture((each) => write(each.link())),
    );
    const keyLogs = keyLog === null ? [] : ['--keylog', scratchFile(t, 'a.keys', keyLog)];
    const { stdout } = await runCli(['summary', '--rows', 'capture', ...keyLogs, capture]);
    const { unread } = JSON.parse(stdout) as Pick<SummaryRecord, 'unread'>;
    t.deepEqual([...new Set(unread.map(({ reason, tlsReason }) => tlsReason ?? reason))], [...expected]);
  });
}

const RECORDINGS_WITHOUT_CLIENT: Record<string, [TlsRecording, hasKeyLog: boolean]> = {
  'TLS 1.2 with its key log': [busy12, true],
  'TLS 1.3 with its key log': [busy, true],
  'TLS 1.3 without a key log': [busy, false],
};

for (const [title, [{ sent, keyLog }, hasKeyLog]] of Object.entries(RECORDINGS_WITHOUT_CLIENT)) {
  test(`a capture without the client's packets is reported once as such: ${title}`, async (t) => {
    const bytes = longCapture((capture) => {
      const link = capture.link();
      link.unseen = 0;
      whole(sent)(link);
    });
    const keyLogs = hasKeyLog ? ['--keylog', scratchFile(t, 'a.keys', keyLog)] : [];
    const { stdout } = await runCli(['summary', '--rows', 'capture', ...keyLogs, scratchFile(t, 'a.pcapng', bytes)]);
    const { unread } = JSON.parse(stdout) as Pick<SummaryRecord, 'unread'>;
    t.is(unread.find(({ diagnostic }) => diagnostic === 'requests-not-captured')?.count, 1);
  });
}
