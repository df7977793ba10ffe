// A recording on a NAT host that begins at a later packet must agree with the whole recording.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { dissect } from '../../../src/index.ts';

const FILE_HEADER_BYTES = 24;
const RECORD_HEADER_BYTES = 16;
/** By link type: Linux cooked captures of version 1 and 2. */
const LINK_HEADER_BYTES: Readonly<Record<number, number>> = { 113: 16, 276: 20 };
const TRIED_PACKETS = 140;
const READ_PACKETS = 100;

function read(name: string) {
  const stored = readFileSync(new URL(`../../data/answers/${name}`, import.meta.url));
  const file = name.endsWith('.gz') ? gunzipSync(stored) : stored;
  const records: Buffer[] = [];
  for (let at = FILE_HEADER_BYTES; at < file.length;) {
    const end = at + RECORD_HEADER_BYTES + file.readUInt32LE(at + 8);
    records.push(file.subarray(at, end));
    at = end;
  }
  return { header: file.subarray(0, FILE_HEADER_BYTES), records };
}

/** What NAT leaves of an IPv4 packet without options: its length and id, and TCP's sequence numbers and flags. */
function identityOf(record: Buffer, header: Buffer): string {
  const ip = record.subarray(RECORD_HEADER_BYTES + (LINK_HEADER_BYTES[header.readUInt32LE(20)] as number));
  return ip.toString('hex', 2, 6) + ip.toString('hex', 24, 34);
}

for (const { name, secondCopies = [] } of [
  // `secondCopies` are packet numbers: bare ACKs of both sides that data follows, and a request whose response has several segments.
  { name: 'files/node_any_nat.pcap', secondCopies: [6, 10, 14, 28, 32, 36, 42] },
  { name: 'places/k8s-broker-returns-with-a-new-address-on-the-node.pcap.gz' },
  // From packet 110, it has a NodePort's connection, whose replies appear half translated on the bridge.
  { name: 'places/k8s-healthy-on-the-node.pcap.gz' },
]) {
  test(`if ${name} begins at a later packet, each exchange counts once, with the addresses on the client's side`, async (t) => {
    const { header, records } = read(name);
    const exchangesOf = async (first: number, count: number) => {
      const capture = Buffer.concat([header, ...records.slice(first, first + count)]);
      const exchanges = await Array.fromAsync(dissect(capture, { apis: 'all' }));
      return exchanges.map(({ client, server, correlationId }) => `${client} ${server} ${correlationId}`);
    };
    const whole = await exchangesOf(0, records.length);
    const identities = records.slice(0, TRIED_PACKETS).map((record) => identityOf(record, header));

    const failures: string[] = [];
    let compared = 0;
    for (const [first, identity] of identities.entries()) {
      // If the capture begins between the copies of a packet, it may have a whole exchange only after NAT.
      const isBetweenCopies = identities.indexOf(identity) < first;
      if (isBetweenCopies && !secondCopies.includes(first + 1)) continue;

      const expected = new Set(whole);
      for (const exchange of await exchangesOf(first, READ_PACKETS)) {
        compared++;
        if (!expected.delete(exchange)) failures.push(`from packet ${first + 1}: ${exchange}`);
      }
    }
    t.deepEqual(failures, []);
    t.true(compared > 100);
  });
}
