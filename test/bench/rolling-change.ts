import type { EncodableStruct } from '../../src/protocol/encode/encode.ts';
import { STATIC_BROKER_CONFIG } from '../../src/protocol/schema/enums.ts';
import { range } from '../helpers/group-lab.ts';
import { describeAll, frame, metadata, type ScriptedExchange } from '../helpers/lab.ts';
import { forTopics } from '../helpers/wide-cluster.ts';
import type { PacketFile } from './packet-file.ts';
import { type Steps, TcpPair } from './tcp-pair.ts';

/** The size of the capture with 10,000 topics. */
export const ROLLING_CHANGE_BYTES = 94e6;
const FULL_TOPICS = 10_000;
const BROKERS = 12;
export const CHANGED_KEYS = ['max.message.bytes', 'retention.bytes', 'segment.bytes'];
export const NEW_VALUE = '268435456';
const CLIENT = 0x0a_01_00_01;
const FIRST_BROKER = 0x0a_00_00_01;
const FIRST_PORT = 20_000;
const SEGMENT_BYTES = 60_000;
const PAUSE_MICROS = 30e6;

/** Each of 12 brokers describes all topics during a rolling change. `changedBrokers` of them have new defaults for three keys. */
export function writeRollingChange(file: PacketFile, bytes: number, changedBrokers = BROKERS / 2): void {
  const topics = Math.ceil((FULL_TOPICS * bytes) / ROLLING_CHANGE_BYTES);
  const newDefaults = CHANGED_KEYS.map((key) => ({ key, value: NEW_VALUE, source: STATIC_BROKER_CONFIG }));
  const unchanged = framesOf(forTopics(describeAll(0, 'topic:any'), topics), 1);
  const changed = framesOf(forTopics(describeAll(0, 'topic:any', newDefaults), topics), 1);
  const nodes = range(BROKERS).map((index) => [index + 1, `10.0.0.${index + 1}`, 9092] as const);
  const listed = framesOf(metadata(0, nodes), 0);

  for (const index of range(BROKERS)) {
    const client = { address: CLIENT, port: FIRST_PORT + index };
    const pair = new TcpPair(file, client, { address: FIRST_BROKER + index, port: 9092 }, [index * 7919, index * 104_729], SEGMENT_BYTES);
    run(pair.open());
    for (const { request, response } of [listed, index < changedBrokers ? changed : unchanged]) {
      run(pair.send(0, request));
      run(pair.send(1, response));
    }
    file.now += PAUSE_MICROS;
  }

  function run(steps: Steps): void {
    for (const micros of steps) file.now += micros;
  }
}

function framesOf({ api, version, request, response }: ScriptedExchange, correlationId: number) {
  const header = { correlationId, clientId: 'console' };
  return {
    request: frame(api, version, 'request', header, request),
    response: frame(api, version, 'response', header, response as EncodableStruct),
  };
}
