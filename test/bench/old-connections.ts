import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { amongOthers, captureOfOld, EXCHANGES, recordOldConnection } from '../helpers/old-tls.ts';
import { readAll } from '../helpers/read-all.ts';
import type { Scale } from './figure.ts';
import type { Command } from './measure.ts';

const CONNECTIONS = 8;
const EARLIER_RECORDS = 100_000;
const OTHERS_IN_KEY_LOG = 20_000;

/**
 * Measures TLS connections that began before the capture, with a large key log. In `known` all of them have a secret, and `mixed` adds two
 * that have none. `empty` only reads the key log.
 */
export async function oldConnectionCosts(dissect: (capture: string) => Command, { fraction, runs, measure }: Scale) {
  const known = [];
  for (let i = 0; i < CONNECTIONS; i++) known.push(await recordOldConnection(Math.ceil(EARLIER_RECORDS * fraction)));
  const unknown = [await recordOldConnection(1), await recordOldConnection(1)];
  const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-'));
  const write = (name: string, content: string | Buffer) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  try {
    const keyLog = write('keys', amongOthers(known.map((each) => each.keyLog).join(''), Math.ceil(OTHERS_IN_KEY_LOG * fraction)));
    const { exchanges } = await readAll(captureOfOld(known), { keyLogs: [keyLog] });
    if (exchanges.length !== CONNECTIONS * EXCHANGES) throw new Error(`only ${exchanges.length} exchanges were decrypted`);
    const command = (name: string, capture: Buffer): Command => [...dissect(write(name, capture)), '--keylog', keyLog];
    const commands = {
      empty: command('empty.pcapng', captureOfOld([])),
      known: command('known.pcapng', captureOfOld(known)),
      mixed: command('mixed.pcapng', captureOfOld([...unknown, ...known])),
    };
    return await measure(commands, runs);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
