import { once } from 'node:events';
import { createInterface } from 'node:readline';
import test from 'ava';
import { cutAndUndo, POLLS, rotatedAt } from '../helpers/cut-and-undo.ts';
import { linuxTest } from '../helpers/linux.ts';
import { concat, pcapFile } from '../helpers/packets.ts';
import { startCli } from '../helpers/run-cli.ts';

const PCAP_HEADER_BYTES = 24;

function startReading() {
  const child = startCli(['-q', '-']);
  const lines = createInterface({ input: child.stdout as NodeJS.ReadableStream })[Symbol.asyncIterator]();
  const nextExchanges = async (count: number) => {
    const exchanges = [];
    for (let line = await lines.next(); !line.done; line = await lines.next()) if (exchanges.push(JSON.parse(line.value)) === count) break;
    return exchanges.map(({ correlationId, status }) => `${correlationId} ${status}`);
  };
  return { child, nextExchanges };
}

const complete = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => `${first + index} complete`);

test('the command prints while a pipe of old packets is still arriving', async (t) => {
  const [early = [], late = []] = rotatedAt(cutAndUndo(), [95]);
  const { child, nextExchanges } = startReading();
  t.teardown(() => child.kill());

  child.stdin?.write(pcapFile(early));
  t.deepEqual(await nextExchanges(10), complete(1, 10));
  child.stdin?.write(pcapFile(late).subarray(PCAP_HEADER_BYTES));
  t.deepEqual(await nextExchanges(POLLS - 10), complete(11, POLLS));

  child.stdin?.end();
  t.deepEqual(await once(child, 'close'), [0, null]);
});

linuxTest('a signal ends a concatenated pipe, and the exchange at its seam is printed once and whole', async (t) => {
  const [early = [], late = []] = rotatedAt(cutAndUndo(), [92]);
  const { child, nextExchanges } = startReading();
  t.teardown(() => child.kill('SIGKILL'));

  child.stdin?.write(concat(pcapFile(late), pcapFile(early)));
  const before = await nextExchanges(1);
  child.kill('SIGINT');
  t.deepEqual([...before, ...(await nextExchanges(Number.POSITIVE_INFINITY))].sort(), complete(1, POLLS).sort());
});
