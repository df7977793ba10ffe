import test from 'ava';
import { MAX_TAPE_ENTRIES } from '../../src/limits.ts';
import { describeConfigs } from '../helpers/lab.ts';
import { readAll, unreadOf } from '../helpers/read-all.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { describeTopics, metadataOfTopics, wideCapture } from '../helpers/wide-cluster.ts';

// Each of these frames has more than MAX_TAPE_ENTRIES fields.

for (const version of [3, 4]) {
  test.serial(`a change of the last of 15,000 topics in one response of version ${version} is marked`, async (t) => {
    const later = describeConfigs(0, 'topic:topic-14999', [{ key: 'retention.ms', value: '1000', source: 1 }], { keys: ['retention.ms'] });
    const file = scratchFile(t, 'a.pcap', wideCapture(describeTopics(15_000, version), later));
    const { code, stdout } = await runInProcess(['--strict', '--no-color', file], { columns: 120, rows: 24 });
    t.is(code, 0);
    t.regex(stdout.toString(), /No overrides on 15,000 topics/);
    t.regex(stdout.toString(), /retention\.ms +604800000 \(7 days\) → 1000 .*changed since #1/);
  });
}

test.serial('Metadata for 400,000 partitions with one replica is decoded whole', async (t) => {
  const file = scratchFile(t, 'a.pcap', wideCapture(metadataOfTopics(4000, 12, 1)));
  const { code, stdout } = await runInProcess(['--strict', '--api', 'Metadata', file]);
  t.is(code, 0);
  t.is(stdout.toString().match(/"partitionIndex":/g)?.length, 400_000);
});

test.serial('a frame with too many fields is reported by that limit, and not as malformed', async (t) => {
  const keys = new Array<string>(MAX_TAPE_ENTRIES - 1).fill('');
  const capture = wideCapture(describeConfigs(0, 'topic:a', [], { keys }), describeConfigs(0, 'topic:b', []));

  const { exchanges, codes } = await readAll(capture);
  t.like(exchanges, [{ status: 'partial', reason: 'frame-too-large' }, { status: 'complete' }]);
  t.deepEqual(codes, ['frame-size-invalid']);
  t.like(await unreadOf(capture), [{ reason: 'limit', limits: ['fields in one frame'] }]);
});
