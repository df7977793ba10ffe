// The exact results after losses in a handshake. `test/property/disturbances` checks the laws for all such losses.

import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { principalOf } from '../../../src/analysis/entities/access/access.ts';
import { dissect, type SummaryRecord, summary } from '../../../src/index.ts';
import { modelOf } from '../../analysis/rules/scene.ts';
import { decrypt } from '../../helpers/decrypt.ts';
import { readPackets } from '../../helpers/dissect-packets.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { longCapture } from '../../helpers/long-capture.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { ecdsa, recordTls } from '../../helpers/tls-recording.ts';
import { captureOf, type ScenePacket } from '../../property/disturbances/scenes.ts';
import { type TlsScene, tlsHistoryOf } from '../../property/disturbances/tls-scenes.ts';

type Edit = (packets: readonly ScenePacket[]) => readonly ScenePacket[];

const indexOf = (packets: readonly ScenePacket[], name: string) => packets.findIndex((packet) => packet.name === name);
const without =
  (name: string): Edit =>
  (packets) =>
    packets.toSpliced(indexOf(packets, name), 1);
const begunAt =
  (name: string): Edit =>
  (packets) =>
    packets.slice(indexOf(packets, name));
const cut =
  (name: string, captured: number): Edit =>
  (packets) =>
    packets.map((packet) => (packet.name === name ? { ...packet, captured } : packet));

const ANONYMOUS = 'User:ANONYMOUS';
const CERTIFIED = 'User:CN=client.example';
// C1 is the ClientHello. B1 is the ServerHello, and each further record has the next number.
const TLS_1_2: TlsScene = { version: 'TLSv1.2', sendsRecordsSingly: true, segmentBytes: 9000 };
const TLS_1_3: TlsScene = { ...TLS_1_2, version: 'TLSv1.3' };
const MUTUAL_1_2: TlsScene = { ...TLS_1_2, hasClientCertificate: true };
const MUTUAL_1_3: TlsScene = { ...TLS_1_3, hasClientCertificate: true };

/** Both exchanges are decrypted, with this principal, and nothing is unread. */
const DECRYPTED: readonly (readonly [title: string, scene: TlsScene, edit: Edit, principal: string | null])[] = [
  ["TLS 1.2 without the client's certificate", MUTUAL_1_2, without('C2'), null],
  ["TLS 1.2 without the server's certificate", MUTUAL_1_2, without('B2'), CERTIFIED],
  ["anonymous TLS 1.2 without the server's certificate", TLS_1_2, without('B2'), ANONYMOUS],
  ['anonymous TLS 1.2 without the ClientKeyExchange', TLS_1_2, without('C2'), ANONYMOUS],
  ["anonymous TLS 1.2 without the client's ChangeCipherSpec", TLS_1_2, without('C3'), ANONYMOUS],
  ['TLS 1.2 with a ClientHello that is cut after its random', MUTUAL_1_2, cut('C1', 43), CERTIFIED],
  ["TLS 1.3 without the client's certificate", MUTUAL_1_3, without('C3'), null],
  ["anonymous TLS 1.3 without the client's Finished", TLS_1_3, without('C3'), ANONYMOUS],
  ["anonymous TLS 1.3 without the server's certificate", TLS_1_3, without('B4'), ANONYMOUS],
  ['TLS 1.3 without the ClientHello', MUTUAL_1_3, without('C1'), CERTIFIED],
  ['TLS 1.3 with a ClientHello that is cut before its random', MUTUAL_1_3, cut('C1', 10), CERTIFIED],
  ['TLS 1.3 without the ServerHello', MUTUAL_1_3, without('B1'), CERTIFIED],
  ['TLS 1.3 from the ServerHello on', MUTUAL_1_3, begunAt('B1'), CERTIFIED],
  ['TLS 1.3 from the EncryptedExtensions on', MUTUAL_1_3, begunAt('B3'), CERTIFIED],
  ["TLS 1.3 from the client's Finished on", MUTUAL_1_3, begunAt('C5'), null],
];

async function resultOf(capture: Uint8Array, keyLogs: readonly string[]) {
  let unread: SummaryRecord['unread'] = [];
  const records = dissect(capture, { keyLogs, onSummary: (record) => (unread = record.unread) });
  const exchanges = await Array.fromAsync(records, ({ status, principal }) => ({ status, principal }));
  return { exchanges, unread: unread.map(({ reason }) => reason).filter((reason) => reason !== 'capture-edge') };
}

for (const [title, scene, edit, principal] of DECRYPTED) {
  test(`${title} is decrypted, and its principal is ${principal ?? 'unknown'}`, async (t) => {
    const history = await tlsHistoryOf(t, scene);
    const capture = captureOf({ ...history, packets: edit(history.packets) });
    const exchange = { status: 'complete', principal };
    t.deepEqual(await resultOf(capture, history.tls?.keyLogs ?? []), { exchanges: [exchange, exchange], unread: [] });
  });
}

test("the principal is unknown if the key log lacks the secret of the client's handshake", async (t) => {
  const history = await tlsHistoryOf(t, MUTUAL_1_3);
  const keyLog = readFileSync(history.tls?.keyLogs[0] ?? '', 'utf8').replace(/^CLIENT_HANDSHAKE.*\n/m, '');
  const { exchanges } = await resultOf(captureOf(history), [scratchFile(t, 'partial.keys', keyLog)]);
  t.like(exchanges, [{ principal: null }, { principal: null }]);
});

test('TLS 1.3 is decrypted from the ServerHello on with only the secrets of the application data', async (t) => {
  const { sent, keyLog } = await recordTls([{ from: 0, content: Buffer.from('a') }], { client: ecdsa, server: { requestCert: true } });
  t.is(decrypt(sent.slice(1), keyLog.replaceAll(/^.*_HANDSHAKE_.*\n/gm, ''), false).content[0].toString(), 'a');
});

test('a record is found after a gap although the previous segment ends like its header begins', async (t) => {
  const { sent, keyLog } = await recordTls(['lost', 'found'].map((text) => ({ from: 0, content: Buffer.from(text) })));
  const lostAt = sent.findLastIndex(({ direction }, index) => direction === 0 && index < sent.length - 1);
  const missing = (sent[lostAt]?.bytes.length ?? 0) - 1;
  const pieces = [
    ...sent.slice(0, lostAt),
    { direction: 0, missing },
    { direction: 0, bytes: Buffer.of(23) },
    ...sent.slice(lostAt + 1),
  ] as const;
  t.is(decrypt(pieces, keyLog).content[0].toString(), 'found');
});

const JAVA = 'test/data/answers/tls/tls1.2-ecdhe-rsa-aes128-cbc-sha-java';

async function editedRecording(t: ExecutionContext, start: number, count: number): Promise<string> {
  return scratchFile(t, 'lossy.pcap', pcapFile((await readPackets(`${JAVA}.pcap.gz`)).toSpliced(start, count)));
}

test("a Java client's TLS 1.2 connection does not fail for lack of a handshake packet", async (t) => {
  const { stdout } = await runCli(['summary', await editedRecording(t, 8, 1)]);
  t.notRegex(stdout, /tls-refused/);
  t.regex(stdout, /"reason":"not-decrypted"/);
});

test("a Java client's TLS 1.2 connection is unread, and does not fail, if the capture begins after its hellos", async (t) => {
  const rows = await summary(await editedRecording(t, 0, 10), { keyLogs: [`${JAVA}.keys`] });
  t.false(rows.some((row) => row.type === 'finding' && row.code === 'tls-refused'));
  t.true(rows.some((row) => row.type === 'capture' && row.unread.some(({ reason }) => reason === 'not-decrypted')));
});

for (const [listener, sides, principal] of [
  ['asks for certificates', { client: ecdsa, server: { requestCert: true } }, null],
  ['also serves clients that decline to send one', { server: { requestCert: true } }, null],
  ['asks for no certificate', {}, ANONYMOUS],
] as const) {
  test(`for ACLs and quotas, a client without a captured handshake is ${principal ?? 'unknown'} if the listener ${listener}`, async (t) => {
    const conversation = [1, 2].flatMap((id) => [
      { from: 0 as const, content: Buffer.from(describeConfigsRequest(id, 'orders')) },
      { from: 1 as const, content: Buffer.from(describeConfigsResponse(id, 'orders')) },
    ]);
    const { sent, keyLog } = await recordTls(conversation, sides);
    const capture = longCapture((file) => {
      file.secrets(keyLog);
      const link = file.link().open();
      for (const { direction, bytes } of sent) link.send(direction, bytes);
    });

    const { model } = await modelOf(capture);
    const principals = Array.from(model.servers.states.keys(), (server) => principalOf(model, { principal: null, server }));
    t.deepEqual(principals, [principal]);
  });
}
