import test, { type ExecutionContext } from 'ava';
import { PacketFile } from '../bench/packet-file.ts';
import { CHANGED_KEYS, NEW_VALUE, ROLLING_CHANGE_BYTES, writeRollingChange } from '../bench/rolling-change.ts';
import { spawnCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

/** The smallest heap that docs/limits.md allows for an analysis. Node chooses twice as much in a container of 512 MiB. */
const SMALLEST_HEAP_MIB = 128;
const CONTAINER_HEAP_MIB = 256;

function rollingChange(t: ExecutionContext, changedBrokers: number): string {
  const path = scratchFile(t, 'rolling.pcap', new Uint8Array());
  const file = new PacketFile(path);
  writeRollingChange(file, ROLLING_CHANGE_BYTES, changedBrokers);
  file.close();
  return path;
}

test('10,000 topics on 12 brokers that differ fit in a small heap', async (t) => {
  const half = rollingChange(t, 6);
  const most = rollingChange(t, 9);
  const cases: [words: string[], expected: string[], heapMib?: number][] = [
    [
      ['diff', '-f', 'table', half, half],
      [...CHANGED_KEYS, NEW_VALUE, 'and 9998 more'],
    ],
    [
      ['diff', '-f', 'table', half, most],
      ['topic topic-9999', 'and 9998 more'],
      // Each of the 30,000 configs differs, and gets a line.
      CONTAINER_HEAP_MIB,
    ],
    [
      ['timeline', '-f', 'table', half],
      [...CHANGED_KEYS, NEW_VALUE, 'and 9998 more'],
    ],
    [
      ['summary', '-f', 'table', half],
      [NEW_VALUE, 'servers report different values for 10,000 topics'],
    ],
    [['report', half], ['</html>']],
  ];

  for (const [words, expected, heapMib = SMALLEST_HEAP_MIB] of cases) {
    const environment = { NODE_OPTIONS: `--max-old-space-size=${heapMib}` };
    const { code, stdout } = await spawnCli(words, { environment });
    t.deepEqual({ code, missing: expected.filter((text) => !stdout.includes(text)) }, { code: 0, missing: [] }, words[0]);
  }
});
