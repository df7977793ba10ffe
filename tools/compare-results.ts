// Lists the results that differ from those of another checkout: `node tools/compare-results.ts OTHER_CHECKOUT CAPTURE..`
// Build both first. A line that begins with `-` is a result of the other checkout only, and one with `+` of the current folder only.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { PrintedRecord } from '../src/contract/json-schema/printed-record.ts';
import * as newCli from '../test/helpers/run-cli.ts';
import { worsened } from '../test/helpers/worsened.ts';
import { parseLines } from '../test/released/command-lines.ts';

interface Result {
  readonly facts: string;
  readonly line: string;
}

const COMMANDS = [[], ['timeline'], ['summary']];

const [otherCheckout = '', ...captures] = process.argv.slice(2);
const oldCli: typeof newCli = await import(pathToFileURL(join(otherCheckout, 'test/helpers/run-cli.ts')).href);

const scratch = mkdtempSync(join(tmpdir(), 'compare-results-'));
try {
  for (const capture of captures) await compareCapture(capture);
} finally {
  rmSync(scratch, { recursive: true });
}

async function compareCapture(capture: string): Promise<void> {
  const keyLog = ['.keys', '.keylog'].map((extension) => capture.replace(/(\.pcap.*)?$/, extension)).find(existsSync);
  const options = keyLog === undefined ? [] : ['--keylog', keyLog];
  await compare(capture, [...options, capture]);

  // Some of the recordings are unreadable on purpose.
  const serversPackets = await worsened(capture, ({ isRequest }) => !isRequest).catch(() => null);
  if (serversPackets === null) return console.log(`${capture}: can't select the servers' packets`);

  const copy = join(scratch, 'servers.pcap');
  writeFileSync(copy, serversPackets);
  await compare(`${capture}, only the servers' packets`, [...options, copy]);
}

async function compare(heading: string, input: readonly string[]): Promise<void> {
  const oldResults = await resultsOf(oldCli, input);
  const newResults = await resultsOf(newCli, input);

  // Equal lines are paired first, since findings with the same facts may differ in their titles.
  const onlyOld = without(oldResults, newResults, 'line');
  const onlyNew = without(newResults, oldResults, 'line');
  const gone = without(onlyOld, onlyNew, 'facts').map(({ line }) => `  - ${line}`);
  const added = without(onlyNew, onlyOld, 'facts').map(({ line }) => `  + ${line}`);

  if (gone.length + added.length > 0) console.log([heading, ...gone, ...added].join('\n'));
}

/** The exit codes, exchanges, config changes, findings and states of groups for a capture. Each has `facts` to compare and a `line` to print. */
async function resultsOf(cli: typeof newCli, input: readonly string[]): Promise<Result[]> {
  const results: Result[] = [];
  for (const command of COMMANDS) {
    const { code, stdout } = await cli.runCli([...command, ...input]);
    const exit = `exit ${code} of ${command[0] ?? 'the main command'}`;
    results.push({ facts: exit, line: exit });

    for (const row of parseLines<PrintedRecord>(stdout)) {
      const values = factsOf(row);
      if (values === null) continue;

      const facts = `${row.type} ${JSON.stringify(values)}`;
      results.push({ facts, line: row.type === 'finding' ? `${facts} ${row.title}` : facts });
    }
  }
  return results;
}

/** The facts that are compared, or null for other rows. They leave out sentences, which any release may reword. */
function factsOf(row: PrintedRecord): unknown[] | null {
  switch (row.type) {
    case 'exchange':
      return [row.status, row.client, row.server, row.requestFrame?.packet, row.responseFrame?.packet, 'duplicateOf' in row];
    case 'change':
      return factsOfChange(row);
    case 'history':
      return [...factsOfChange(row), row.effect];
    case 'finding':
      return [row.severity, row.code, row.resourceName, row.clientId, row.packet, row.count, row.isOngoing, row.hasEnded];
    case 'group':
      return [row.group, row.topic, row.progress];
    default:
      return null;
  }
}

function factsOfChange(row: Extract<PrintedRecord, { type: 'change' | 'history' }>): unknown[] {
  const { resourceTypeName, resourceName, key, from, to, notBefore, notAfter, by } = row;
  const broker = 'broker' in row ? row.broker : null;
  const values = [from, to].map((side) => `${side?.value} (${side?.sourceName})`);
  return [resourceTypeName, resourceName, broker, key, ...values, notBefore, notAfter, by.map(({ packet }) => packet)];
}

/** The results that remain after each of `others` has cancelled one with the same value of `member`. */
function without(results: readonly Result[], others: readonly Result[], member: keyof Result): Result[] {
  const counts = new Map<string, number>();
  for (const other of others) counts.set(other[member], (counts.get(other[member]) ?? 0) + 1);

  return results.filter((result) => {
    const count = counts.get(result[member]) ?? 0;
    counts.set(result[member], count - 1);
    return count <= 0;
  });
}
