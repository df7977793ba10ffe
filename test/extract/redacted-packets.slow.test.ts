import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { hostOf } from '../../src/base/text/endpoint.ts';
import { exchangeRecord } from '../../src/contract/exchange-record.ts';
import type { ExchangeRecord } from '../../src/contract/records.ts';
import { Dissection } from '../../src/dissection/dissection.ts';
import { PcapngWriter } from '../../src/extract/pcapng-writer.ts';
import { RedactedPackets } from '../../src/extract/redacted-packets.ts';
import { MAX_FRAME_BYTES } from '../../src/limits.ts';
import type { DecodedExchange } from '../../src/pipeline/kafka/decoded-exchange.ts';
import { Pseudonyms } from '../../src/redact/pseudonyms.ts';
import { Redactor } from '../../src/redact/redactor.ts';
import { addressBytes } from '../helpers/packets.ts';
import { scratchFile } from '../helpers/scratch.ts';

const captures = readdirSync('captures').filter((name) => /\.pcap/.test(name) && !/incident|tls/.test(name));
/** Shorter texts stand in any file by chance. */
const TELLING_CHARACTERS = 6;

async function dissect(path: string, exchange: (decoded: DecodedExchange) => void): Promise<void> {
  await new Dissection({ captures: [path], maxFrameBytes: MAX_FRAME_BYTES }, { exchange }, { report() {} }).run();
}

function recordOf(decoded: DecodedExchange): ExchangeRecord {
  return exchangeRecord(decoded, { captures: ['capture'], showSecrets: true, showRecords: true });
}

/** All texts in a value that stand under one of these members. */
function textsUnder(members: ReadonlySet<string>, value: unknown, member = ''): string[] {
  if (typeof value === 'string') return members.has(member) ? [value] : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => textsUnder(members, inner, Array.isArray(value) ? member : name));
}

const HIDDEN: ReadonlySet<string> = new Set(['clientId', 'resourceName', 'value', 'errorMessage']);

for (const name of captures) {
  test(`${name}: packets with pseudonyms hold nothing of the original ones, and say what is printed with pseudonyms`, async (t) => {
    const redactor = new Redactor(new Pseudonyms('key'));
    const blocks: Uint8Array[] = [];
    const packets = new RedactedPackets(new PcapngWriter((block) => blocks.push(Uint8Array.from(block)), ['capture'], 'test'), (decoded) =>
      redactor.exchange(decoded),
    );
    const originals = new Set<string>();
    const addresses = new Set<string>();
    const redacted: ExchangeRecord[] = [];
    await dissect(join('captures', name), (decoded) => {
      const record = recordOf(decoded);
      for (const text of textsUnder(HIDDEN, record)) originals.add(text);
      for (const endpoint of [record.client, record.server]) addresses.add(hostOf(endpoint));
      redacted.push(recordOf(redactor.exchange(decoded)));
      packets.exchange(decoded);
    });
    const file = Buffer.concat(blocks);
    // Keys of configs and their documentation stay, and some values are words in them.
    const kept = JSON.stringify(redacted);
    for (const text of originals) {
      if (text.length >= TELLING_CHARACTERS && !kept.includes(text)) t.false(file.includes(text), text);
    }
    for (const address of addresses) {
      t.false(file.includes(address), address);
      t.false(file.includes(Buffer.from(addressBytes(address))), `${address} in binary`);
    }
    t.true(addresses.size > 0 && [...originals].some((text) => text.length >= TELLING_CHARACTERS && !kept.includes(text)));

    const read: ExchangeRecord[] = [];
    await dissect(scratchFile(t, 'redacted.pcapng', file), (decoded) => read.push(recordOf(decoded)));
    const facts = ({ time, latencyMs, apiVersion, correlationId, request, response }: ExchangeRecord) =>
      JSON.stringify({ time, latencyMs, apiVersion, correlationId, request, response });
    t.deepEqual(read.map(facts).sort(), redacted.map(facts).sort());
  });
}
