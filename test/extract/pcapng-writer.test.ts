import test from 'ava';
import { PcapngWriter } from '../../src/extract/pcapng-writer.ts';

const PACKET = { capture: 0, linkType: 1, fcsBytes: 0, fine: false, seconds: 4295, nanos: 7000, start: 0 };

function blocksOf(write: (writer: PcapngWriter) => void): string[] {
  const blocks: string[] = [];
  write(new PcapngWriter((block) => blocks.push(Buffer.from(block).toString('hex')), ['a.pcap'], 'test'));
  return blocks;
}

for (const [content, padded] of [
  ['aa', 'aa000000'],
  ['aabb', 'aabb0000'],
  ['aabbcc', 'aabbcc00'],
  ['aabbccdd', 'aabbccdd'],
] as const) {
  test(`the packet ${content} and its comment are padded with zeros`, (t) => {
    const bytes = Buffer.from(content, 'hex');
    const packet = { ...PACKET, bytes, end: bytes.length, originalLength: 9 };
    const [, , block] = blocksOf((writer) => writer.packet(packet, ['x']));

    // 4,295,000,007 microseconds are 0x1_00007fc7.
    const head = `06000000 30000000 00000000 01000000 c77f0000 0${bytes.length}000000 09000000`;
    t.is(block, `${head} ${padded} 01000100 78000000 00000000 30000000`.replaceAll(' ', ''));
  });
}

test('packets share an interface only if they have the same link type and resolution', (t) => {
  const packet = { ...PACKET, bytes: new Uint8Array(4), end: 4, originalLength: 4 };
  const blocks = blocksOf((writer) => {
    for (const each of [packet, { ...packet, linkType: 113 }, { ...packet, fine: true }, packet]) writer.packet(each, []);
  });
  const interfaces = blocks.filter((block) => block.startsWith('06')).map((block) => block.slice(16, 18));
  t.deepEqual(interfaces, ['00', '01', '02', '00']);
});
