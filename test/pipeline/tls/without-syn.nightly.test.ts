// An export with a display filter such as `tls` keeps the TLS handshake, and removes that of TCP.

import test, { type ExecutionContext } from 'ava';
import { readPackets, segmentsOf } from '../../helpers/dissect-packets.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../helpers/kafka-script.ts';
import { captureOf, type Raw } from '../../helpers/lab.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { runCli } from '../../helpers/run-cli.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import { recordTls } from '../../helpers/tls-recording.ts';

async function recordExchange(maxVersion: 'TLSv1.2' | 'TLSv1.3') {
  const conversation = [
    { from: 0, content: Buffer.from(describeConfigsRequest(1, 'orders')) },
    { from: 1, content: Buffer.from(describeConfigsResponse(1, 'orders')) },
  ] as const;
  const { sent, keyLog } = await recordTls(conversation, { client: { maxVersion } });
  return { keyLog, script: sent.map(({ direction, bytes }): Raw => ({ from: direction === 0 ? 'client' : 'server', bytes, at: 1 })) };
}

function dissect(t: ExecutionContext, script: readonly Raw[], keyLog: string) {
  return runCli(['--keylog', scratchFile(t, 'keys', keyLog), scratchFile(t, 'tls.pcap', captureOf({ script, handshake: false }))]);
}

async function exported(t: ExecutionContext, capture: string, skippedPackets = 0): Promise<string> {
  const withData = segmentsOf(await readPackets(capture)).filter(({ payloadLength }) => payloadLength > 0);
  return scratchFile(t, 'export.pcap', pcapFile(withData.slice(skippedPackets).map(({ packet }) => packet)));
}

for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
  test(`${version} without a SYN is decrypted wherever its ClientHello is split`, async (t) => {
    const { script, keyLog } = await recordExchange(version);
    const [hello, ...others] = script as [Raw, ...Raw[]];
    for (const cut of [0, 1, 2, 3, 4, 5, 6, 9, 43, 100]) {
      const parts = [hello.bytes.subarray(0, cut), hello.bytes.subarray(cut)].filter(({ length }) => length > 0);
      const { stdout, stderr } = await dissect(t, [...parts.map((bytes) => ({ ...hello, bytes })), ...others], keyLog);
      t.like(JSON.parse(stdout), { status: 'complete' }, `cut at ${cut}`);
      t.regex(stderr, /lost +nothing\n/, `cut at ${cut}`);
    }
  });
}

test('TLS 1.3 is decrypted by trial if the capture begins with the ServerHello', async (t) => {
  const recording = 'test/data/answers/tls/tls1.3-aes128-gcm-java';
  const file = await exported(t, `${recording}.pcap.gz`, 1);
  t.regex((await runCli(['--keylog', `${recording}.keys`, file])).stderr, /2 Kafka, 0 TLS/);
});

test('failed TLS handshakes without a SYN are reported', async (t) => {
  const file = await exported(t, 'captures/kafka4.1-tls-failing-handshakes.pcap');
  t.regex((await runCli([file])).stderr, /tls-alert/);
  t.is((await runCli(['summary', file])).stdout.match(/"code":"tls-refused"/g)?.length, 2);
});
