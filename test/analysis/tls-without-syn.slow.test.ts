import test from 'ava';
import { type Segment, TcpFlag } from '../../src/pipeline/net/segment.ts';
import { readPackets, segmentsOf } from '../helpers/dissect-packets.ts';
import { pcapFile } from '../helpers/packets.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const isNoSyn = ({ flags }: Segment) => (flags & TcpFlag.syn) === 0;
const hasData = ({ payloadLength }: Segment) => payloadLength > 0;

for (const [code, capture, isKept] of [
  ['tls-to-plain', 'versions/k28_raw_tls_to_plaintext.pcap', isNoSyn],
  ['tls-refused', 'network/tls-expired-at-client.pcap.gz', hasData],
] as const) {
  test(`${code} is found from the ClientHello if the SYN is missing`, async (t) => {
    const segments = segmentsOf(await readPackets(`test/data/answers/${capture}`));
    const packets = segments.filter(isKept).map(({ packet }) => packet);
    const { stdout } = await runCli(['summary', scratchFile(t, 'export.pcap', pcapFile(packets))]);
    t.true(stdout.includes(`"code":"${code}"`));
  });
}
