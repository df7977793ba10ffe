import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Duplex } from 'node:stream';
import { type ConnectionOptions, connect, TLSSocket as ServerSocket, type TLSSocket, type TLSSocketOptions } from 'node:tls';
import type { Direction } from '../../src/pipeline/tcp/stream-sink.ts';

// Test keys, generated with `openssl req -x509 -newkey rsa:2048 -nodes -days 36500 -subj /C=CH/O=Example/CN=broker.example`. The ECDSA
// key was generated with the key type `ec`.
const pem = (name: string) => readFileSync(`test/data/tls/${name}.pem`, 'utf8');
export const rsa = { key: pem('rsa.key'), cert: pem('rsa.cert') };
export const ecdsa = { key: pem('ecdsa.key'), cert: pem('ecdsa.cert') };

/** A recording of a TLS connection made with Node's OpenSSL: the bytes on the wire, the key log and the negotiated parameters. */
export interface TlsRecording {
  readonly sent: readonly { readonly direction: Direction; readonly bytes: Buffer }[];
  readonly keyLog: string;
  /** The IANA name of the cipher suite. */
  readonly suite: string;
  readonly version: string;
}

/** The messages to send over a connection. Each is sent after the previous one has been received completely. */
export type Conversation = readonly { readonly from: Direction; readonly content: Buffer }[];

interface Sides {
  readonly client?: ConnectionOptions;
  readonly server?: TLSSocketOptions;
  /** The client ends with a close_notify alert, and the server answers with its own. */
  readonly isClosed?: boolean;
}

/** Runs a TLS client and server in this process and records their connection. Direction 0 is from the client to the server. */
export async function recordTls(conversation: Conversation, sides: Sides = {}): Promise<TlsRecording> {
  const { client = {}, server = {}, isClosed = false } = sides;
  const sent: { direction: Direction; bytes: Buffer }[] = [];
  const [clientEnd, serverEnd] = pipe((direction, bytes) => sent.push({ direction, bytes: Buffer.from(bytes) }));
  const keyLog: string[] = [];
  const serverSocket = new ServerSocket(serverEnd, { isServer: true, ...rsa, ...server });
  const clientSocket = connect({ socket: clientEnd, rejectUnauthorized: false, servername: 'broker.example', ...client });
  // An error during the conversation makes `say` reject. Errors after the conversation are ignored.
  for (const socket of [clientSocket, serverSocket]) socket.on('error', () => {});
  clientSocket.on('keylog', (line: Buffer) => keyLog.push(line.toString()));
  try {
    await Promise.all([once(clientSocket, 'secureConnect'), once(serverSocket, 'secure')]);
    const sockets = [clientSocket, serverSocket] as const;
    for (const { from, content } of conversation) await say(sockets[from], sockets[1 - from] as TLSSocket, content);
    const { standardName, version } = clientSocket.getCipher() as { standardName: string; version: string };
    const protocol = clientSocket.getProtocol() ?? version;
    if (isClosed) {
      for (const socket of sockets) {
        const peer = socket === clientSocket ? serverSocket : clientSocket;
        socket.end();
        await once(peer.resume(), 'end');
      }
    }
    return { sent, keyLog: keyLog.join(''), suite: standardName, version: protocol };
  } finally {
    clientSocket.destroy();
    serverSocket.destroy();
  }
}

async function say(from: TLSSocket, to: TLSSocket, content: Buffer): Promise<void> {
  let missing = content.length;
  const taken = new Promise<void>((resolve, reject) => {
    to.on('error', reject);
    to.on('data', function take(chunk: Buffer) {
      missing -= chunk.length;
      if (missing > 0) return;
      to.off('data', take).off('error', reject);
      resolve();
    });
  });
  from.write(content);
  await taken;
}

/** Creates two connected in-memory streams, and calls `passes` for every chunk written to either of them. */
function pipe(passes: (direction: Direction, bytes: Buffer) => void): [Duplex, Duplex] {
  const ends = ([0, 1] as const).map(
    (direction) =>
      new Duplex({
        read() {},
        write(chunk: Buffer, _encoding, done) {
          passes(direction, chunk);
          ends[1 - direction]?.push(chunk);
          done();
        },
        final(done) {
          ends[1 - direction]?.push(null);
          done();
        },
      }),
  );
  return ends as [Duplex, Duplex];
}
