import { join } from 'node:path';
import { execute } from '../../helpers/tool-cache.ts';
import { SMALL_JAVA, startKafka4 } from '../../live/broker.ts';
import { kafkaLibraries } from '../../live/libraries.ts';
import { Running, stopAll, until } from '../../live/running.ts';

// Records the benchmark's real traffic from the live tests' broker: node dist/test/bench/recordings/record.js

const RELEASE = '4.3.0';
const FOLDER = 'test/bench/recordings';
const LOADS = {
  busy: { codecs: 'none,none,lz4,snappy,zstd,gzip', rounds: 10, records: 80, bytes: 800 },
  chatty: { codecs: 'none,none', rounds: 600, records: 3, bytes: 40 },
};

const broker = await startKafka4(RELEASE);
const filter = `tcp port ${broker.open.split(':')[1]}`;
for (const [name, { codecs, rounds, records, bytes }] of Object.entries(LOADS)) {
  const capture = join(broker.folder, `${name}.pcap`);
  const tcpdump = new Running('sh', ['-c', 'exec tcpdump -i lo --immediate-mode -B 262144 -w - "$0" > "$1"', filter, capture]);
  await until(
    () => `tcpdump: ${tcpdump.words}`,
    () => tcpdump.words.includes('listening'),
    30_000,
  );
  const load = [join(FOLDER, 'Load.java'), broker.open, name, codecs, rounds, records, bytes].map(String);
  await new Running('java', [...SMALL_JAVA, '-cp', kafkaLibraries(RELEASE), ...load]).keepStdout().succeeded();
  await tcpdump.stop();
  execute('zstd', ['-19', '--force', '-o', join(FOLDER, `${name}.pcap.zst`), capture]);
}
await stopAll();
