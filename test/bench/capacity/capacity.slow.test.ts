import test from 'ava';
import { summary, traffic } from '../../../src/index.ts';
import { scratchFile } from '../../helpers/scratch.ts';
import type { WrittenSegment } from '../../helpers/tcp-packet.ts';
import { PacketFile } from '../packet-file.ts';
import { CAPACITY_ROWS, faultOf, runTrial, whyNoCapacity } from './capacity.ts';
import { Load } from './load.ts';

test('the load of the capacity benchmark is read as a healthy broker whose groups keep up', async (t) => {
  const path = scratchFile(t, 'load.pcap', new Uint8Array());
  const file = new PacketFile(path);
  const sink = {
    segment(segment: WrittenSegment) {
      file.now += 2000;
      file.segment(segment);
    },
  };
  const load = new Load(sink, 12);
  while (load.requests < 4000) load.step();
  file.close();

  const problems = (await summary(path)).filter((row) => row.type === 'finding' && row.severity === 'problem');
  t.deepEqual(problems, []);
  const groups = (await traffic(path)).flatMap((row) => (row.type === 'group' ? [[row.topic, row.measuredLag?.latest]] : []));
  t.deepEqual(Object.fromEntries(groups), { 'events-0': 0, 'events-1': 0, 'events-2': 0 });
});

test('a rate counts only if it was sent, every packet was read, and the screen kept up', (t) => {
  const trial = { words: [], rate: 100, seconds: 10, connections: 4 };
  const result = {
    requests: 999,
    packetsSent: 4000,
    packetsRead: 4000,
    packetsDropped: 0,
    wasBehind: false,
    cpuSeconds: 1,
    loadCpuSeconds: 1,
  };
  t.is(faultOf(trial, result), null);
  t.is(faultOf(trial, { ...result, packetsRead: 3999, packetsDropped: 1 }), 'read 3,999 of 4,000 packets, and reported 1 as dropped');
  t.is(faultOf(trial, { ...result, wasBehind: true }), 'the screen fell behind');
  t.is(faultOf(trial, { ...result, requests: 900 }), 'the load reached only 90 requests/s');
});

const reason = whyNoCapacity();
for (const [row, { words }] of Object.entries(CAPACITY_ROWS)) {
  const title = `the benchmark ${row} counts the packets that the command read`;
  if (reason !== null) {
    test.skip(`${title} (${reason})`, () => {});
    continue;
  }

  // So few packets fit into the capture's buffer, however slowly they are read.
  test.serial(title, async (t) => {
    const { packetsSent, packetsRead, cpuSeconds } = await runTrial({ words, rate: 200, seconds: 2, connections: 8 });
    t.true(packetsSent > 0 && cpuSeconds > 0);
    t.is(packetsRead, packetsSent);
  });
}
