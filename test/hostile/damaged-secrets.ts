// Valid exchanges in which a secret is outside the field that is meant for it, and the ways in which a capture can damage them.

import type { EncodableStruct } from '../../src/protocol/encode/encode.ts';
import { alter, apiVersions, envelope, frame, replaceAll, type ScriptedExchange } from '../helpers/lab.ts';
import { type CapturedPacket, pcapFile, tcpConversation } from '../helpers/packets.ts';
import { configRecord, recordBatch } from '../helpers/record-batch.ts';
import { PASSWORD } from './misread-secrets.ts';

/** The exchanges of one connection. */
export type Script = readonly [ScriptedExchange, ...ScriptedExchange[]];

const JAAS_KEY = 'listener.name.outside.plain.sasl.jaas.config';
const jaas = (rest: string) => `org.apache.kafka.common.security.plain.PlainLoginModule ${rest};`;

function refusedWith(errorMessage: string, exchange: ScriptedExchange): ScriptedExchange {
  return { ...exchange, response: { throttleTimeMs: 0, responses: [{ errorCode: 42, errorMessage, resourceType: 4, resourceName: '1' }] } };
}

const write = (key: string, value: string) =>
  alter(0, 'broker:1', [
    ['num.io.threads', 0, '8'],
    [key, 0, value],
  ]);

const beforePunctuation = refusedWith(
  `Value not specified for key '${PASSWORD}' in JAAS config`,
  write(JAAS_KEY, jaas(`required username="u" password="Kq"${PASSWORD}!7"`)),
);

const refusedTopic: ScriptedExchange = {
  api: 19,
  version: 4,
  at: 0,
  request: {
    topics: [{ name: 'a', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [{ name: 's3.secret', value: PASSWORD }] }],
    timeoutMs: 1000,
    validateOnly: false,
  },
  response: { throttleTimeMs: 0, topics: [{ name: 'a', errorCode: 44, errorMessage: `The policy forbids "${PASSWORD}"` }] },
};

/** Writes whose error message repeats the password, or has it as a part of a longer secret. */
export const ECHOES: readonly Script[] = [
  beforePunctuation,
  envelope(0, beforePunctuation, 'User:alice', [10, 0, 0, 7]),
  refusedWith(
    `Invalid login module control flag '${PASSWORD}' in JAAS config`,
    replaceAll(0, 'broker:1', { [JAAS_KEY]: jaas(`${PASSWORD}#1`) }),
  ),
  refusedWith(`Invalid value ${PASSWORD} for configuration ssl.key.password: too weak`, write('ssl.key.password', PASSWORD)),
  refusedWith(`The plugin cannot log in with ${PASSWORD}.`, write('plugin.login', `alice/${PASSWORD}@example.com`)),
  refusedTopic,
].map((exchange) => [exchange]);

const SNAPSHOT = Buffer.from(recordBatch(0, 1_600_000_000_000, [configRecord(4, '1', 'ssl.keystore.password', PASSWORD)]), 'base64');

function snapshotChunk(position: number, end: number): ScriptedExchange {
  const snapshotId = { endOffset: 100, epoch: 1 };
  const topics = (partition: EncodableStruct) => [{ name: '__cluster_metadata', partitions: [{ snapshotId, position, ...partition }] }];
  const unalignedRecords = SNAPSHOT.toString('base64', position, end);
  return {
    api: 59,
    version: 0,
    at: 0,
    request: { replicaId: 2, maxBytes: end - position, topics: topics({ partition: 0, currentLeaderEpoch: 1 }) },
    response: { throttleTimeMs: 0, errorCode: 0, topics: topics({ index: 0, errorCode: 0, size: SNAPSHOT.length, unalignedRecords }) },
  };
}

/** A snapshot in one chunk, and in two of which the second begins before, at or inside the password. */
export const SNAPSHOTS: readonly Script[] = [
  [snapshotChunk(0, SNAPSHOT.length)],
  ...[-30, -10, 0, 8].map((distance): Script => {
    const cut = SNAPSHOT.indexOf(PASSWORD) + distance;
    return [snapshotChunk(0, cut), snapshotChunk(cut, SNAPSHOT.length)];
  }),
];

const HANDSHAKE_PACKETS = 3;
/** Of Ethernet, IPv4 and TCP. */
const HEADER_BYTES = 54;
/** Small enough for every message to have several segments, and large enough for a request header. */
const SEGMENT_BYTES = 48;
const SNAPSHOT_LENGTHS = [100, 130, 160, 190, 220, 260];

/** The packets of a connection. Valid exchanges come before and after the script, so that the connection is recognised. */
function packetsOf(script: Script, port: number, mss: number): Uint8Array[] {
  const exchanges = [apiVersions(0, 'tool', '1'), ...script, apiVersions(0, 'tool', '1')];
  const messages = exchanges.flatMap(({ api, version, request, response }, index) => {
    const header = { correlationId: index + 1, clientId: 'tool' };
    return [
      { from: 'client' as const, bytes: frame(api, version, 'request', header, request) },
      { from: 'server' as const, bytes: frame(api, version, 'response', header, response ?? {}) },
    ];
  });
  return tcpConversation({ client: { address: '10.0.0.9', port }, clientIsn: port, messages, mss });
}

/** A capture with a connection for each variant of each script. `damage` gets the packets of one, and the number of the variant. */
function captureOfVariants(
  scripts: readonly Script[],
  mss: number,
  variantsOf: (packets: readonly Uint8Array[]) => readonly number[],
  damage: (packets: readonly Uint8Array[], variant: number) => readonly (Uint8Array | CapturedPacket)[],
): Uint8Array {
  let port = 10_000;
  const damaged = scripts.flatMap((script) =>
    variantsOf(packetsOf(script, port, mss)).flatMap((variant) => damage(packetsOf(script, port++, mss), variant)),
  );
  return pcapFile(damaged);
}

function dataIndexes(packets: readonly Uint8Array[]): number[] {
  return packets.flatMap(({ length }, index) => (index >= HANDSHAKE_PACKETS && length > HEADER_BYTES ? index : []));
}

/** Each builds a capture in which every script is damaged at every place. */
export const damagedCaptures: Readonly<Record<string, (scripts: readonly Script[]) => Uint8Array>> = {
  'all packets': (scripts) => pcapFile(scripts.flatMap((script, index) => packetsOf(script, 10_000 + index, SEGMENT_BYTES))),
  'a lost packet': (scripts) => captureOfVariants(scripts, SEGMENT_BYTES, dataIndexes, (packets, index) => packets.toSpliced(index, 1)),
  'a late start': (scripts) => captureOfVariants(scripts, SEGMENT_BYTES, dataIndexes, (packets, index) => packets.slice(index)),
  'a snapshot length': (scripts) =>
    captureOfVariants(
      scripts,
      1460,
      () => SNAPSHOT_LENGTHS,
      (packets, length) => packets.map((bytes) => ({ bytes: bytes.subarray(0, length), originalLength: bytes.length })),
    ),
};
