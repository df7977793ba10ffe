// Node cuts small Buffers from a shared pool of 64 KiB. A connection that kept such a Buffer would keep the whole pool alive.

import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { dissect, type ReadSettings, summary } from '../../src/index.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import { LongCapture } from '../helpers/long-capture.ts';
import { recordOldConnection } from '../helpers/old-tls.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { ecdsa, recordTls, type TlsRecording } from '../helpers/tls-recording.ts';

// Needs its own process: it measures memory.

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const CONNECTIONS = 12;
/** The current pool is always alive, and a module may have made its constants from another. */
const MAX_LIVE_POOLS = 4;

type Connection = Pick<TlsRecording, 'sent' | 'keyLog'>;

const exchangeOf = (number: number) => [
  { from: 0 as const, content: Buffer.from(describeConfigsRequest(1, `topic-${number}`, `client-${number}`)) },
  { from: 1 as const, content: Buffer.from(describeConfigsResponse(1, `topic-${number}`, number + 100)) },
];
const plain = (...sent: Connection['sent']): Connection => ({ sent, keyLog: '' });
const fromClient = (text: string, encoding: BufferEncoding = 'latin1') => ({ direction: 0 as const, bytes: Buffer.from(text, encoding) });
const plainExchange = (number: number) => exchangeOf(number).map(({ from, content }) => ({ direction: from, bytes: content }));
const tls12 = (ciphers: string) => (number: number) => recordTls(exchangeOf(number), { client: { maxVersion: 'TLSv1.2', ciphers } });

const KINDS: Record<string, (number: number) => Connection | Promise<Connection>> = {
  'plain text': (number) => plain(...plainExchange(number)),
  'an unanswered request and a partial one': (number) => plain(...plainExchange(number).slice(0, 1), fromClient('0000010000200001', 'hex')),
  'a partial PROXY header': () => plain(fromClient('PROXY '), fromClient('TCP4 ')),
  'a split PROXY header': (number) =>
    plain(fromClient('PROXY '), fromClient('TCP4 10.0.0.7 10.0.0.1 1 9092\r\n'), ...plainExchange(number)),
  'a partial handshake message': () => plain(fromClient('1603030006010001000303', 'hex')),
  'TLS 1.2 with AES-GCM': tls12('ECDHE-RSA-AES128-GCM-SHA256'),
  'TLS 1.2 with CBC': tls12('ECDHE-RSA-AES128-SHA'),
  'TLS 1.3 with a client certificate': (number) => recordTls(exchangeOf(number), { client: ecdsa, server: { requestCert: true } }),
  'TLS 1.3 without its handshake': () => recordOldConnection(1),
};

const READERS: Record<string, (capture: AsyncIterable<Uint8Array>, settings: ReadSettings) => Promise<unknown>> = {
  dissect: (capture, settings) => Array.fromAsync(dissect(capture, settings), () => null),
  summary,
};

/** Uses up the current pool, and returns the next one. */
function startNewPool(): WeakRef<ArrayBufferLike> {
  const { buffer: old } = Buffer.allocUnsafe(1);
  for (;;) {
    const { buffer } = Buffer.allocUnsafe(1024);
    if (buffer !== old) return new WeakRef(buffer);
  }
}

for (const [kind, record] of Object.entries(KINDS)) {
  test.serial(`open connections keep no view of Node's Buffer pool: ${kind}`, async (t) => {
    const connections = await Promise.all(Array.from({ length: CONNECTIONS }, (_, number) => record(number)));
    const keyLog = connections.map((connection) => connection.keyLog).join('');
    const keyLogs = keyLog === '' ? [] : [scratchFile(t, 'tls.keys', keyLog)];

    for (const [name, read] of Object.entries(READERS)) {
      const file = new LongCapture();
      const chunks = connections.map(({ sent }) => {
        const link = file.link().open();
        for (const { direction, bytes } of sent) link.send(direction, bytes);
        return new Uint8Array(file.take());
      });

      let livePools = Number.POSITIVE_INFINITY;
      async function* capture() {
        const pools: WeakRef<ArrayBufferLike>[] = [];
        for (const chunk of chunks) {
          pools.push(startNewPool());
          yield chunk;
          // A WeakRef keeps its target alive until the current job has ended.
          await setImmediate();
        }
        collectGarbage();
        livePools = pools.filter((pool) => pool.deref() !== undefined).length;
      }
      await read(capture(), { keyLogs });
      t.true(livePools <= MAX_LIVE_POOLS, `${name} keeps ${livePools} pools`);
    }
  });
}
