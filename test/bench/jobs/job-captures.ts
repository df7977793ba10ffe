import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { range } from '../../helpers/group-lab.ts';
import { recordTls } from '../../helpers/tls-recording.ts';
import { cachedFile, packetsOf } from '../captures.ts';
import { gzip } from '../compress.ts';
import { type ExchangeFrames, setCorrelationId } from '../exchange-frames.ts';
import type { Scale } from '../figure.ts';
import { interleave } from '../interleave.ts';
import { PacketFile } from '../packet-file.ts';
import { Random } from '../random.ts';
import { type Steps, TcpPair } from '../tcp-pair.ts';
import { CROWD_CONNECTION_BYTES, clientOf, ETHERNET_SEGMENT_BYTES, firstSeqs, SERVER, writeCrowd } from '../traffic.ts';
import { Clients } from './clients.ts';

export const TLS_PORT = 9093;
const ROTATED_FILES = 12;
const MAX_PAUSE_MICROS = 100_000;

/** What the client (0) or the broker (1) sends. */
interface Message {
  readonly from: 0 | 1;
  readonly content: Buffer;
}

/** The captures of the row `jobs`. Each method returns a path, and generates the file unless it is cached. */
export class JobCaptures {
  readonly #scale: Scale;

  constructor(scale: Scale) {
    this.#scale = scale;
  }

  /** 36,000 DescribeConfigs exchanges about 500 topics. */
  polls(): Promise<string> {
    return this.#plaintext('polls.pcap', (clients) => [clients.poller(500, this.#scaled(36_000))]);
  }

  /** Four DescribeConfigs exchanges, so that only the start counts. */
  tiny(): Promise<string> {
    return this.#plaintext('tiny.pcap', (clients) => [clients.poller(2, 4)]);
  }

  /** About 610,000 records in batches of 40, and ten DescribeConfigs exchanges. */
  records(): Promise<string> {
    return this.#plaintext('records.pcap', (clients) => withApplications(clients, 20, this.#scaled(900), 40));
  }

  /** 96,000 exchanges with one record, a heartbeat or a commit. */
  smallRequests(): Promise<string> {
    return this.#plaintext('small-requests.pcap', (clients) => withApplications(clients, 200, this.#scaled(480), 1));
  }

  /** 15,000 connections that began before the capture. */
  manyConnections(): Promise<string> {
    return this.#cached('many-connections.pcap', (path) => {
      const file = new PacketFile(path);
      writeCrowd(file, this.#scaled(15_000) * CROWD_CONNECTION_BYTES, this.#scale.seed);
      file.close();
    });
  }

  /** {@link records} in one gzip file. */
  gzip(): Promise<string> {
    return this.#cached('records.pcap.gz', async (path) => gzip(await this.records(), path));
  }

  /** {@link records} as rotated files in a tar.gz. They are in any order, as when tar reads a folder. */
  archive(): Promise<string> {
    return this.#cached('rotated.tar.gz', async (path, random) => {
      const whole = await this.records();
      const folder = `${path}.parts`;
      mkdirSync(folder);
      execFileSync('editcap', ['-F', 'pcap', '-c', `${Math.ceil(packetsOf(whole) / ROTATED_FILES)}`, whole, join(folder, 'part.pcap')]);

      const names = readdirSync(folder).sort();
      const shuffled = range(names.length).flatMap(() => names.splice(random.below(names.length), 1));
      execFileSync('tar', ['-czf', path, '-C', folder, ...shuffled]);
      rmSync(folder, { recursive: true });
    });
  }

  /** 4,800 TLS 1.3 connections with two exchanges each. The keys differ each time that the files are made. */
  async shortTls(): Promise<{ capture: string; keyLog: string }> {
    const folder = await this.#cached('short-tls', async (path, random) => {
      const recordings = [];
      for (const exchanges of withApplications(new Clients(random), this.#scaled(4800), 2, 1)) {
        recordings.push(await recordTls([...messagesOf(exchanges)]));
      }

      const connections = recordings.map(({ sent }) => sent.map(({ direction, bytes }) => ({ from: direction, content: bytes })));
      mkdirSync(path);
      writeConnections(join(path, 'capture.pcap'), connections, TLS_PORT, random);
      writeFileSync(join(path, 'keys'), recordings.map(({ keyLog }) => keyLog).join(''));
    });
    return { capture: join(folder, 'capture.pcap'), keyLog: join(folder, 'keys') };
  }

  #plaintext(name: string, connectionsOf: (clients: Clients) => ExchangeFrames[][]): Promise<string> {
    return this.#cached(name, (path, random) =>
      writeConnections(path, connectionsOf(new Clients(random)).map(messagesOf), SERVER.port, random),
    );
  }

  #cached(name: string, write: (path: string, random: Random) => Promise<void> | void): Promise<string> {
    const { seed, fraction } = this.#scale;
    return cachedFile(`seed${seed}-x${fraction}-${name}`, (path) => write(path, new Random(seed)));
  }

  #scaled(count: number): number {
    return Math.ceil(count * this.#scale.fraction);
  }
}

/** Producers and consumers, and a UI that gives the main command something to print. */
function withApplications(clients: Clients, count: number, exchanges: number, records: number): ExchangeFrames[][] {
  return [clients.poller(5, 10), ...range(count).map((index) => clients.application(index, exchanges, records))];
}

function* messagesOf(exchanges: readonly ExchangeFrames[]): Generator<Message> {
  for (const [id, { request, response }] of exchanges.entries()) {
    const frames = { request: Buffer.from(request), response: Buffer.from(response) };
    setCorrelationId(frames, id);
    yield { from: 0, content: frames.request };
    yield { from: 1, content: frames.response };
  }
}

function writeConnections(path: string, connections: readonly Iterable<Message>[], port: number, random: Random): void {
  const file = new PacketFile(path);
  interleave(file, connections.map(connection));
  file.close();

  function* connection(messages: Iterable<Message>, index: number): Steps {
    const pair = new TcpPair(file, clientOf(index, 10), { address: SERVER.address, port }, firstSeqs(random), ETHERNET_SEGMENT_BYTES);
    yield (index * MAX_PAUSE_MICROS) / 20;
    yield* pair.open();
    for (const { from, content } of messages) {
      yield* pair.send(from, content);
      if (from === 1) yield random.below(MAX_PAUSE_MICROS);
    }
    yield* pair.close();
  }
}
