import type { GlobalHeader } from 'pcap-parser';

/** What pcap-parser, which wants a stream of Node's, makes of a file header; null where it refuses it. */
export async function parseWithPackage(header: Buffer): Promise<GlobalHeader | null> {
  const [{ parse }, { Readable }] = await Promise.all([import('pcap-parser'), import('node:stream')]);
  return new Promise((resolve) => {
    parse(Readable.from([header]))
      .on('globalHeader', resolve)
      .on('error', () => resolve(null));
  });
}
