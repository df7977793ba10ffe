import type { GlobalHeader } from 'pcap-parser';

/** Parses a pcap file header with pcap-parser, which needs a Node stream. Null if the package rejects the header. */
export async function parseWithPackage(header: Buffer): Promise<GlobalHeader | null> {
  const [{ parse }, { Readable }] = await Promise.all([import('pcap-parser'), import('node:stream')]);
  return new Promise((resolve) => {
    parse(Readable.from([header]))
      .on('globalHeader', resolve)
      .on('error', () => resolve(null));
  });
}
