import { type Described, ResourceType } from './configs.ts';
import { type ExchangeFrames, FrameMaker, setCorrelationId } from './exchange-frames.ts';
import { interleave } from './interleave.ts';
import type { PacketFile } from './packet-file.ts';
import { Random } from './random.ts';
import { type Steps, TcpPair } from './tcp-pair.ts';

const SEED = 20_261_129;
export const SERVER = { address: 0x0a_00_00_02, port: 9092 };
const FIRST_CLIENT = 0x0a_01_00_01;
const FIRST_PORT = 32_768;
const PORTS = 28_000;
export const ETHERNET_SEGMENT_BYTES = 1448;
/** The average pause between a connection's exchanges, for a broker that handles 25 MB/s over 200 connections. */
const PAUSE_MICROS = 120_000;
/** The number of distinct Produce and Fetch exchanges. All connections pick from the same pool. */
const POOL = 256;
/** About what one connection of {@link writeCrowd} adds to the file. */
export const CROWD_CONNECTION_BYTES = 1400;
/** The default of `fetch.max.wait.ms`. */
const FETCH_WAIT_MICROS = 500_000;

/** A traffic pattern: how the next exchange is chosen, and the average pause between a client's exchanges. */
interface Mix {
  next(random: Random): ExchangeFrames;
  readonly pauseMicros: number;
}

/** 200 connections that produce and fetch; one exchange in a thousand is DescribeConfigs. */
export function writeMix(file: PacketFile, bytes: number): void {
  const random = new Random(SEED);
  const maker = new FrameMaker(random);
  const bulk = Array.from({ length: POOL }, (_, i) => {
    const batchBytes = random.logarithmic(500, 65_536);
    return i % 2 === 0 ? maker.produce(batchBytes) : maker.fetch(batchBytes);
  });
  const described = describedPool(maker, (version) => [topics(1, version), topics(20, version), [broker(version)]]);
  const next = (from: Random) => (from.below(1000) === 0 ? from.pick(described) : from.pick(bulk));
  writeConnections(file, bytes, { connections: 200, mix: { next, pauseMicros: PAUSE_MICROS } });
}

/** Writes only DescribeConfigs exchanges, for topics and brokers, in a random mix of all versions. */
export function writeDense(file: PacketFile, bytes: number): void {
  const maker = new FrameMaker(new Random(SEED));
  const pool = describedPool(maker, (version) => [topics(1, version), topics(7, version), topics(60, version), [broker(version)]]);
  const next = (random: Random) => random.pick(pool);
  writeConnections(file, bytes, { connections: 20, mix: { next, pauseMicros: PAUSE_MICROS } });
}

/** Writes short connections, up to 300 at a time. Each sends one ApiVersions request and two SyncGroup requests, then closes. */
export function writeMany(file: PacketFile, bytes: number): void {
  const maker = new FrameMaker(new Random(SEED));
  const versions = maker.apiVersions();
  const group = maker.syncGroup(100);
  const random = new Random(SEED);
  let opened = 0;
  interleave(
    file,
    Array.from({ length: 300 }, () => oneAfterTheOther()),
  );

  function* oneAfterTheOther(): Steps {
    while (file.bytes < bytes) {
      const pair = new TcpPair(file, clientOf(opened++), SERVER, firstSeqs(random), ETHERNET_SEGMENT_BYTES);
      yield* pair.open();
      yield* exchangeFrames(pair, versions, 0);
      yield* exchangeFrames(pair, group, 1);
      yield* exchangeFrames(pair, group, 2);
      yield* pair.close();
      yield random.below(100_000);
    }
  }
}

/** Writes simultaneous connections that began before the capture, 150 on each host. Each always has a Fetch waiting at the broker. */
export function writeCrowd(file: PacketFile, bytes: number, seed = SEED): void {
  const random = new Random(seed);
  const fetch = new FrameMaker(random).fetch(100);
  interleave(
    file,
    Array.from({ length: bytes / CROWD_CONNECTION_BYTES }, (_, index) => consumer(index)),
  );

  function* consumer(index: number): Steps {
    const pair = new TcpPair(file, clientOf(index, 150), SERVER, firstSeqs(random), ETHERNET_SEGMENT_BYTES);
    yield random.below(FETCH_WAIT_MICROS);
    for (let id = 1000; id < 1003; id++) {
      setCorrelationId(fetch, id);
      yield* pair.send(1, fetch.response);
      setCorrelationId(fetch, id + 1);
      yield* pair.send(0, fetch.request);
      yield FETCH_WAIT_MICROS;
    }
  }
}

function writeConnections(file: PacketFile, bytes: number, options: { connections: number; mix: Mix }): void {
  const { connections, mix } = options;
  interleave(
    file,
    Array.from({ length: connections }, (_, index) => connection(index)),
  );

  function* connection(index: number): Steps {
    const random = new Random(SEED + index);
    const pair = new TcpPair(file, clientOf(index), SERVER, firstSeqs(random), ETHERNET_SEGMENT_BYTES);
    yield random.below(mix.pauseMicros);
    yield* pair.open();
    for (let id = 0; file.bytes < bytes; id++) {
      yield* exchangeFrames(pair, mix.next(random), id);
      yield random.below(2 * mix.pauseMicros);
    }
    yield* pair.close();
  }
}

function* exchangeFrames(pair: TcpPair, frames: ExchangeFrames, correlationId: number): Steps {
  // Connections share the frames, so the correlation id is set again just before each frame is sent. That is sufficient because the id is
  // in the first packet, which is written before another connection can run.
  setCorrelationId(frames, correlationId);
  yield* pair.send(0, frames.request);
  setCorrelationId(frames, correlationId);
  yield* pair.send(1, frames.response);
}

function describedPool(maker: FrameMaker, resources: (version: number) => Described[][]): ExchangeFrames[] {
  return [0, 1, 2, 3, 4].flatMap((version) => resources(version).map((described) => maker.describeConfigs(version, described)));
}

function topics(count: number, version: number): Described[] {
  return Array.from({ length: count }, (_, i) => ({ resourceType: ResourceType.topic, resourceName: `payments-v${version}-${i}` }));
}

function broker(id: number): Described {
  return { resourceType: ResourceType.broker, resourceName: String(id) };
}

export function clientOf(index: number, perHost = PORTS): { address: number; port: number } {
  return { address: FIRST_CLIENT + Math.floor(index / perHost), port: FIRST_PORT + (index % perHost) };
}

export function firstSeqs(random: Random): [number, number] {
  return [random.below(2 ** 32), random.below(2 ** 32)];
}
