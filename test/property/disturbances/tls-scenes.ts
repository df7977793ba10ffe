import type { SecureVersion } from 'node:tls';
import type { ExecutionContext } from 'ava';
import { concat, Flag } from '../../helpers/packets.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { ecdsa, recordTls, type TlsRecording } from '../../helpers/tls-recording.ts';
import {
  BROKER,
  CLIENT,
  closingPackets,
  exchangeOf,
  type History,
  INITIAL_SEQS,
  openingPackets,
  otherSide,
  type ScenePacket,
  type SentExchange,
  SIDES,
  type Side,
} from './scenes.ts';

/** A connection of OpenSSL with two exchanges, which ends with close_notify alerts and FINs. */
export interface TlsScene {
  readonly version: SecureVersion;
  /** OpenSSL's name of the cipher suite. */
  readonly cipher?: string;
  readonly hasClientCertificate?: boolean;
  readonly lacksKeyLog?: boolean;
  /** The default is 1448. */
  readonly segmentBytes?: number;
  /** Each record begins a new segment. */
  readonly sendsRecordsSingly?: boolean;
  /** This side sends an unencrypted alert instead of its second flight. */
  readonly refusedBy?: Side;
}

type Writes = TlsRecording['sent'];

const RECORD_HEADER_BYTES = 5;
const MESSAGE_HEADER_BYTES = 4;
/** The headers of a record and of its hello, a version and a random (RFC 5246, section 7.4.1.2). */
const CLIENT_RANDOM_END = RECORD_HEADER_BYTES + MESSAGE_HEADER_BYTES + 2 + 32;
const UNKNOWN_CA_ALERT = Buffer.of(21, 3, 3, 0, 2, 2, 48);

export async function tlsHistoryOf(t: ExecutionContext, scene: TlsScene): Promise<History> {
  const { version, cipher, hasClientCertificate = false, refusedBy } = scene;
  const exchanges = refusedBy === undefined ? [1, 2].map((number) => exchangeOf(0, number, true, {})) : [];
  const conversation = exchanges.flatMap(({ frames }) => SIDES.map((from) => ({ from, content: Buffer.from(frames[from]) })));
  const { sent, keyLog } = await recordTls(conversation, {
    client: { maxVersion: version, ...(cipher && { ciphers: cipher }), ...(hasClientCertificate && ecdsa) },
    server: { requestCert: hasClientCertificate, ...(cipher && { ciphers: cipher }) },
    isClosed: true,
  });

  const writes = refusedBy === undefined ? sent : untilRefusal(sent, refusedBy);
  const streamOf = (side: Side) => concat(...writes.filter(({ direction }) => direction === side).map(({ bytes }) => bytes));
  const streams = [streamOf(CLIENT), streamOf(BROKER)] as const;
  const serverHelloEnd = RECORD_HEADER_BYTES + MESSAGE_HEADER_BYTES + Buffer.from(streams[BROKER]).readUIntBE(RECORD_HEADER_BYTES + 1, 3);

  return {
    // Each side's last record is its close_notify.
    exchanges: exchanges.map((exchange, index) => inRecord(exchange, streams, index - exchanges.length - 1)),
    streams: [streams],
    initialSeqs: [INITIAL_SEQS],
    packets: [...openingPackets(0), ...dataPackets(writes, scene), ...closingPackets(streams, 'FIN')],
    isLossless: true,
    tls: {
      version,
      keyLogs: scene.lacksKeyLog ? [] : [scratchFile(t, 'tls.keys', keyLog)],
      principal: hasClientCertificate ? 'User:CN=client.example' : 'User:ANONYMOUS',
      helloBytes: [CLIENT_RANDOM_END, serverHelloEnd],
      refusal: refusedBy === undefined ? null : { side: refusedBy, start: streams[refusedBy].length - UNKNOWN_CA_ALERT.length },
    },
  };
}

function untilRefusal(sent: Writes, side: Side): Writes {
  const flightStarts = [...sent.keys()].filter((index) => sent[index]?.direction === side && sent[index - 1]?.direction !== side);
  return [...sent.slice(0, flightStarts[1]), { direction: side, bytes: UNKNOWN_CA_ALERT }];
}

function recordsOf(bytes: Uint8Array): Buffer[] {
  const records: Buffer[] = [];
  let rest = Buffer.from(bytes);
  while (rest.length > 0) {
    const length = RECORD_HEADER_BYTES + rest.readUInt16BE(3);
    records.push(rest.subarray(0, length));
    rest = rest.subarray(length);
  }
  return records;
}

/** The exchange with each side's record at `index` in place of its frames. A negative index counts from the end. */
function inRecord(exchange: SentExchange, streams: readonly [Uint8Array, Uint8Array], index: number): SentExchange {
  const recordOf = (side: Side) => recordsOf(streams[side]).at(index) as Buffer;
  const startOf = (side: Side) => concat(...recordsOf(streams[side]).slice(0, index)).length;
  return { ...exchange, frames: [recordOf(CLIENT), recordOf(BROKER)], starts: [startOf(CLIENT), startOf(BROKER)] };
}

/** The client's segments are named `C1`, `C2` and so on, and the broker's `B1`, `B2`. */
function dataPackets(writes: Writes, { segmentBytes = 1448, sendsRecordsSingly }: TlsScene): ScenePacket[] {
  const packets: ScenePacket[] = [];
  const sent: [number, number] = [0, 0];
  for (const { direction: side, bytes } of writes) {
    for (const { length } of sendsRecordsSingly ? recordsOf(bytes) : [bytes]) {
      const end = sent[side] + length;
      while (sent[side] < end) {
        const from = sent[side];
        sent[side] = Math.min(end, from + segmentBytes);
        const name = `${side === CLIENT ? 'C' : 'B'}${packets.filter((packet) => packet.side === side).length + 1}`;
        packets.push({ name, connection: 0, side, flags: Flag.ack, from, to: sent[side], ack: sent[otherSide(side)] });
      }
    }
  }
  return packets;
}
