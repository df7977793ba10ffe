import { readFileSync } from 'node:fs';
import test from 'ava';
import { findingsIn } from '../rules/scene.ts';

const recording = (name: string) => `test/data/routine/${name}.pcap.gz`;
const stopsIn = async (name: string) => (await findingsIn(recording(name))).filter(({ code }) => code === 'broker-stopped');

test('a stop is not called abrupt if the capture began after the handover', async (t) => {
  const stops = await stopsIn('clean-stop-at-a-client');
  t.like(stops, [{ title: 'Broker 1 stopped' }]);
  t.regex(stops[0]?.text ?? '', /began too late to show how/);
});

test("a crash's wait is not in the advice for an earlier restart", async (t) => {
  const [crash, restart] = await stopsIn('restart-then-crash');
  t.regex(crash?.text ?? '', /Broker 3 .* waited 8\.7 s/);
  t.regex(restart?.advice ?? '', /^If the shutdown of broker 2 (?!.*8\.7 s)/);
});

test('a broker that came back need not be started', async (t) => {
  const [stop] = await stopsIn('back-after-a-crash');
  t.regex(stop?.advice ?? '', /^Find out why broker 1 stopped/);
});

test('the time between a capture before a fix and one after it is no wait', async (t) => {
  const files = [1, 2].map((part) => readFileSync(recording(`before-and-after-${part}`)));
  const codesOf = async (...some: Buffer[]) => (await findingsIn({ files: some })).map(({ code }) => code);
  const alone = new Set([...(await codesOf(...files.slice(0, 1))), ...(await codesOf(...files.slice(1)))]);

  const added = (await codesOf(...files)).filter((code) => !alone.has(code));
  t.deepEqual(added, ['capture-incomplete']);
});
