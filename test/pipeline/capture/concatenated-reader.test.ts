import { gzipSync } from 'node:zlib';
import test from 'ava';
import { brief, readBytes } from '../../helpers/capture-bytes.ts';
import { concat, pcapFile } from '../../helpers/packets.ts';
import { PcapngWriter } from '../../helpers/pcapng.ts';

const section = (writer: PcapngWriter, data: number[], linkType: number) =>
  concat(writer.section(), writer.interface(linkType), writer.enhanced(data));

const captures = {
  'pcap in microseconds': pcapFile([Uint8Array.of(1, 1), Uint8Array.of(1, 2)], { linkType: 1 }),
  'big-endian pcap in nanoseconds': pcapFile([{ bytes: Uint8Array.of(2), seconds: 1_700_000_000, nanos: 7 }], {
    bigEndian: true,
    nanoseconds: true,
    linkType: 101,
  }),
  pcapng: section(new PcapngWriter(), [3, 3, 3], 113),
  'big-endian pcapng': section(new PcapngWriter(false), [4], 276),
  'pcap without packets': pcapFile([]),
};

for (const [first, one] of Object.entries(captures)) {
  for (const [second, other] of Object.entries(captures)) {
    test(`reads ${first} and ${second} put together by cat`, async (t) => {
      const [alone, next, concatenated] = [await readBytes(one), await readBytes(other), await readBytes(concat(one, other))];
      t.deepEqual(concatenated.diagnostics, []);
      const numbered = next.packets.map((packet) => ({
        ...packet,
        number: packet.number + alone.packets.length,
        fileOffset: packet.fileOffset + one.length,
      }));
      t.deepEqual(concatenated.packets, [...alone.packets, ...numbered]);
      t.deepEqual(await readBytes(concat(one, other), [1, 5, 3], 64), concatenated);
    });
  }
}

test('reads gzip members that each hold a whole capture', async (t) => {
  const parts = Object.values(captures);
  t.deepEqual(await readBytes(concat(...parts.map((part) => gzipSync(part)))), await readBytes(concat(...parts)));
});

test('continues with the next capture after a truncated one', async (t) => {
  const cut = captures['pcap in microseconds'].subarray(0, -10);
  const { packets, diagnostics } = await readBytes(concat(cut, captures['big-endian pcapng']));
  t.deepEqual([packets[0]?.data, packets.at(-1)?.data, packets.at(-1)?.linkType], ['0101', '04', 276]);
  t.is(diagnostics.length, 1);
});

test("skips tcpdump's messages between two captures and after them", async (t) => {
  const [one, said] = [captures['pcap in microseconds'], Buffer.from('2 packets captured\n')];
  const { packets, diagnostics } = await readBytes(concat(one, said, one, said));
  t.deepEqual(
    packets.map(({ number, data }) => [number, data]),
    [
      [1, '0101'],
      [2, '0102'],
      [3, '0101'],
      [4, '0102'],
    ],
  );
  t.deepEqual(brief(diagnostics), [`record-suspicious 2@${one.length} 19`, `record-suspicious 4@${2 * one.length + 19} 19`]);
  t.is(diagnostics[0]?.message, 'text after the packet is ignored: "2 packets captured"');
});

for (const [format, capture] of Object.entries(captures)) {
  test(`reports the zeros that a crash left after ${format}`, async (t) => {
    const { packets } = await readBytes(capture);
    const crashed = await readBytes(concat(capture, new Uint8Array(5000)));
    t.deepEqual(crashed.packets, packets);
    t.deepEqual(brief(crashed.diagnostics), [`capture-truncated ${packets.length || '-'}@${capture.length} 5000`]);
    t.regex(crashed.diagnostics[0]?.message ?? '', /^only zeros /);
  });
}
