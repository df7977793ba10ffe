import test from 'ava';
import { range } from '../../../helpers/group-lab.ts';
import { describeConfigs } from '../../../helpers/lab.ts';
import { resizedBy, withChanged } from '../../../helpers/malformed-lab.ts';
import { type Capture, findingsIn, markOf } from '../scene.ts';

const read = (at: number) => ({ ...describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value: '1000' }]), correlationId: at });
const malformedResponses = [1, 2, 3].flatMap((at) => withChanged('response', resizedBy(-3), read(at)));
const readsFor = (seconds: number) => range(seconds).map((n) => read(4 + n));

// biome-ignore format: a table
const cases: readonly (readonly [about: string, capture: Capture, mark: string])[] = [
  ['well-formed requests for 80 s', 'test/data/findings/malformed-then-corrected.pcap.gz', 'ended'],
  ['well-formed responses for 20 s', [{ script: [...malformedResponses, ...readsFor(20)] }], 'ended'],
  ['well-formed responses for 5 s', [{ script: [...malformedResponses, ...readsFor(5)] }], 'unknown'],
  ['well-formed responses of another server', [{ script: malformedResponses }, { script: readsFor(20), server: '10.0.0.2:9092' }], 'unknown'],
];

for (const [about, capture, mark] of cases) {
  test(`the mark of malformed messages is "${mark}" after ${about}`, async (t) => {
    const findings = (await findingsIn(capture)).filter(({ code }) => code === 'message-malformed');
    t.deepEqual(findings.map(markOf), [mark]);
  });
}
