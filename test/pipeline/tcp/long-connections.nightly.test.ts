import { join } from 'node:path';
import test from 'ava';
import { summary } from '../../../src/index.ts';
import { MAX_CONNECTIONS } from '../../../src/limits.ts';
import { HalfStream } from '../../../src/pipeline/tcp/half-stream.ts';
import { RecentGaps } from '../../../src/pipeline/tcp/recent-gaps.ts';
import { RecentSums } from '../../../src/pipeline/tcp/recent-sums.ts';
import { type Direction, opposite } from '../../../src/pipeline/tcp/stream-sink.ts';
import { describeConfigsRequest, describeConfigsResponse, request, response } from '../../helpers/kafka-script.ts';
import { type Link, LongCapture, longCapture } from '../../helpers/long-capture.ts';
import { Flag } from '../../helpers/packets.ts';
import { readAll } from '../../helpers/read-all.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile, scratchFolder } from '../../helpers/scratch.ts';

const CLIENT = 0;
const SERVER = 1;
const GIB = 2 ** 30;
const FRAME_BYTES = GIB / 16;
const SECOND = 1e6;
/** An API without a schema, whose frames are only counted. */
const BULK_API = 100;

/** A connection that carries this much has sequence numbers more than 2^31 after its first ones, which therefore seem to lie ahead. */
const PAST_HALF_WRAP_GIB = 2.25;
/** After this much, the sequence numbers are those of the beginning again. */
const FULL_WRAP_GIB = 4;

function exchange(link: Link, correlationId: number): void {
  link.send(CLIENT, describeConfigsRequest(correlationId, 'orders')).send(SERVER, describeConfigsResponse(correlationId, 'orders'));
}

/** Opens a connection, and completes the exchange with correlation id 1. */
function connect(file: LongCapture): Link {
  const link = file.link().open();
  exchange(link, 1);
  return link;
}

function bulkHeader(sender: Direction, correlationId: number): Buffer {
  return Buffer.from(sender === CLIENT ? request({ apiKey: BULK_API, version: 0, correlationId }) : response(correlationId));
}

/** Sends a frame of `bytes` with its size prefix, of which the capture has only the header. */
function sendLargeFrame(link: Link, sender: Direction, correlationId: number, bytes = FRAME_BYTES): void {
  const header = bulkHeader(sender, correlationId);
  header.writeInt32BE(bytes - 4);
  link.send(sender, header).sendCut(sender, bytes - header.length);
}

/** Runs exchanges until `bulkSender` has sent `gibibytes`. `onReceived` is called with the receiver of each frame. */
function transfer(link: Link, bulkSender: Direction, gibibytes: number, onReceived?: (receiver: Direction) => void): void {
  const frames = (gibibytes * GIB) / FRAME_BYTES;
  for (let correlationId = 1000; correlationId < 1000 + frames; correlationId++) {
    for (const sender of [CLIENT, SERVER] as const) {
      if (sender === bulkSender) sendLargeFrame(link, sender, correlationId);
      else link.send(sender, bulkHeader(sender, correlationId));
      onReceived?.(opposite(sender));
    }
  }
}

/** Sends bytes, and retransmits them after each of the delays. */
function sendWithRetransmissions(file: LongCapture, link: Link, sender: Direction, bytes: Uint8Array, delaysMicros: number[]): void {
  const seq = link.next[sender];
  link.send(sender, bytes);
  for (const delay of delaysMicros) {
    file.micros += delay;
    link.sendAt(sender, seq, bytes);
  }
}

/** Without TCP timestamps or duplicate ACKs, it takes a second retransmission to show a loss. */
const DELAYS_OF_A_LOSS = [SECOND / 4, SECOND / 4];

async function outcomes(capture: Buffer) {
  const { exchanges } = await readAll(capture);
  return exchanges.map(({ correlationId, stream, status, reason }) => ({ correlationId, stream, outcome: reason ?? status }));
}

for (const gibibytes of [PAST_HALF_WRAP_GIB, FULL_WRAP_GIB]) {
  test(`a reset after ${gibibytes} GiB ends the connection`, async (t) => {
    const capture = longCapture((file) => {
      const link = connect(file);
      transfer(link, SERVER, gibibytes);
      link.send(CLIENT, describeConfigsRequest(2, 'orders')).packet(SERVER, Flag.rst | Flag.ack);
    });

    t.deepEqual(await outcomes(capture), [
      { correlationId: 1, stream: 0, outcome: 'complete' },
      { correlationId: 2, stream: 0, outcome: 'connection-reset' },
    ]);
  });

  test(`a request that is retransmitted after ${gibibytes} GiB is printed once`, async (t) => {
    const capture = longCapture((file) => {
      const link = connect(file);
      transfer(link, CLIENT, gibibytes);
      sendWithRetransmissions(file, link, CLIENT, describeConfigsRequest(2, 'orders'), [10 * SECOND]);
      link.send(SERVER, describeConfigsResponse(2, 'orders'));
    });

    t.deepEqual(await outcomes(capture), [
      { correlationId: 1, stream: 0, outcome: 'complete' },
      { correlationId: 2, stream: 0, outcome: 'complete' },
    ]);
  });
}

test('a connection that is evicted after 2 GiB still ends by a reset', async (t) => {
  const capture = longCapture((file) => {
    const link = connect(file);
    transfer(link, SERVER, PAST_HALF_WRAP_GIB);
    exchange(link, 2);
    for (let host = 2; host < 2 + MAX_CONNECTIONS; host++) file.link(host).packet(CLIENT, Flag.syn);
    link.send(CLIENT, describeConfigsRequest(3, 'orders')).packet(SERVER, Flag.rst | Flag.ack);
  });

  t.deepEqual((await outcomes(capture)).at(-1), { correlationId: 3, stream: 0, outcome: 'connection-reset' });
});

test('a capture of the requests alone stays one connection after 2 GiB of responses', async (t) => {
  const capture = longCapture((file) => {
    const link = file.link();
    link.unseen = SERVER;
    exchange(link, 1);
    transfer(link, SERVER, PAST_HALF_WRAP_GIB);
    sendWithRetransmissions(file, link, CLIENT, describeConfigsRequest(2, 'orders'), [10 * SECOND]);
  });

  t.like((await readAll(capture)).exchanges, { length: 2 });
});

test('no bytes are reported as missing if the capture lacks the ACKs of 2 GiB of requests', async (t) => {
  const capture = longCapture((file) => {
    const link = connect(file);
    link.unseen = SERVER;
    for (let sent = 0; sent < PAST_HALF_WRAP_GIB * GIB; sent += FRAME_BYTES) sendLargeFrame(link, CLIENT, 2);
  });

  t.false((await readAll(capture)).codes.includes('tcp-gap'));
});

test('retransmissions with the same sequence number count again 4 GiB later', async (t) => {
  const capture = longCapture((file) => {
    const link = file.link().open().packet(CLIENT, Flag.ack);
    const exchangeWithLostRequest = (correlationId: number) => {
      sendWithRetransmissions(file, link, CLIENT, describeConfigsRequest(correlationId, 'orders'), DELAYS_OF_A_LOSS);
      link.send(SERVER, describeConfigsResponse(correlationId, 'orders'));
    };
    exchange(link, 1);

    const wrappedSeq = link.next[CLIENT] + FULL_WRAP_GIB * GIB;
    exchangeWithLostRequest(2);

    // The last large frame is shortened, so that the next request gets the sequence number of the lost one.
    transfer(link, CLIENT, FULL_WRAP_GIB - FRAME_BYTES / GIB);
    sendLargeFrame(link, CLIENT, 3, wrappedSeq - link.next[CLIENT]);
    link.send(SERVER, response(3));
    exchangeWithLostRequest(4);
  });

  const path = (await summary(capture)).find(({ type }) => type === 'path');
  t.like(path, { toServer: { lost: 2 } });
});

for (const { messages, bulkSender, losses } of [
  { messages: 'requests', bulkSender: CLIENT, losses: { toServer: { lost: 3 }, toClient: { lost: 0 } } },
  { messages: 'responses', bulkSender: SERVER, losses: { toServer: { lost: 0 }, toClient: { lost: 3 } } },
] as const) {
  test(`losses and round trips are counted after 2 GiB of ${messages}`, async (t) => {
    const capture = longCapture((file) => {
      const link = file.link();
      const acknowledgeAfterMillis = (receiver: Direction, millis: number) => {
        // Writing the packet adds the last microsecond.
        file.micros += millis * 1000 - 1;
        link.packet(receiver, Flag.ack);
      };

      // Each side takes 20 ms to acknowledge at first, and 2 ms at the end, so the shortest round trip comes after 2 GiB.
      link.packet(CLIENT, Flag.syn);
      file.micros += 20_000;
      link.packet(SERVER, Flag.syn | Flag.ack);
      acknowledgeAfterMillis(CLIENT, 20);
      transfer(link, bulkSender, PAST_HALF_WRAP_GIB, (receiver) => acknowledgeAfterMillis(receiver, 20));

      for (let correlationId = 1; correlationId <= 6; correlationId++) {
        for (const sender of [CLIENT, SERVER] as const) {
          const encode = sender === CLIENT ? describeConfigsRequest : describeConfigsResponse;
          const isLost = sender === bulkSender && correlationId % 2 === 0;
          sendWithRetransmissions(file, link, sender, encode(correlationId, 'orders'), isLost ? DELAYS_OF_A_LOSS : []);
          acknowledgeAfterMillis(opposite(sender), 2);
        }
      }
    });

    const path = (await summary(capture)).find((row) => row.type === 'path');
    t.like(path, { rttMs: 4, ...losses });
  });
}

async function responseOffsetsIn(path: string) {
  const { exchanges } = await readAll(path);
  return exchanges.map(({ id, status, responseFrame }) => ({ id, status, streamOffset: responseFrame?.streamOffset }));
}

test('an exchange after 4 GiB is extracted with its place in the connection', async (t) => {
  const capture = longCapture((file) => {
    const link = connect(file);
    transfer(link, SERVER, FULL_WRAP_GIB);
    exchange(link, 2);
    link.close();
  });
  const capturePath = scratchFile(t, 'long.pcapng', capture);
  const extractPath = join(scratchFolder(t), 'extract.pcapng');

  await runCli(['-w', extractPath, capturePath]);

  const originalOffsets = await responseOffsetsIn(capturePath);
  t.is(originalOffsets[1]?.streamOffset, FULL_WRAP_GIB * GIB + describeConfigsResponse(1, 'orders').length);
  t.deepEqual(await responseOffsetsIn(extractPath), originalOffsets);
});

test('gaps and checksums of 4 GiB ago are not taken for those of new bytes', (t) => {
  const gap = { start: 0, end: 100 };
  const segment = { seq: 100, length: 50, checksum: 7 };
  const recentSums = new RecentSums(segment.seq, segment.length, segment.checksum);
  const half = Object.assign(new HalfStream(), { gaps: new RecentGaps(), recentSums });
  const hasKnownStart = true;
  half.startAt(0, hasKnownStart);
  half.gaps.add(gap.start, gap.end);

  // `| 0` wraps the sequence number to 32 bits.
  for (let sent = 0; sent <= FULL_WRAP_GIB * GIB; sent += FRAME_BYTES) half.advanceTo((segment.seq + segment.length + sent) | 0);

  t.is(half.gaps.take(gap.start, gap.end), 0, 'no byte is still missing');
  t.is(half.recentSums.recall(segment.seq, segment.length), -1, 'the checksum is forgotten');
});

test('redirected connections that have ended evict no live one', async (t) => {
  const file = new LongCapture();
  const live = connect(file).send(CLIENT, describeConfigsRequest(2, 'orders'));
  for (let count = 0; count < MAX_CONNECTIONS + 10; count++) {
    const link = file.link(2 + count);
    // A sidecar at 127.0.0.1:15001 gets the requests, and the responses have the address that the client asked for.
    const [clientEndpoint] = link.routes[CLIENT];
    link.routes[CLIENT] = [clientEndpoint, { address: 0x7f000001, port: 15_001 }];
    link.open().close();
  }
  live.send(SERVER, describeConfigsResponse(2, 'orders'));

  const { exchanges, codes } = await readAll(file.take());
  t.deepEqual([exchanges.map(({ status }) => status), codes], [['complete', 'complete'], []]);
});
