import test from 'ava';
import { connectionFrom, quota } from '../../../helpers/cluster-lab.ts';
import { changed, range } from '../../../helpers/group-lab.ts';
import { batch, fetchExchange } from '../../../helpers/traffic-lab.ts';
import { ops } from '../requests/request-lab.ts';
import { type Captures, findingsIn } from '../scene.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

async function throttleOf(capture: Captures, clientId: string) {
  return (await findingsIn(capture)).find((row) => row.code === 'throttled' && row.clientId === clientId);
}

test('throttling is blamed on request_percentage only for the consumer that got no records', async (t) => {
  const poller = await throttleOf(recording('two-quotas'), 'poller');
  t.regex(poller?.advice ?? '', /--client poller --add-config request_percentage=RATE/);

  const replayer = await throttleOf(recording('two-quotas'), 'replayer');
  t.regex(replayer?.advice ?? '', /--client replayer --add-config consumer_byte_rate=RATE/);
  t.notRegex(replayer?.text ?? '', /can be lost/);
});

test('of two new quotas, only the limiting one is a cause, and a refusal with a throttle time counts once', async (t) => {
  const findings = await findingsIn(recording('two-quotas-set'));
  t.deepEqual(
    findings.filter(({ code }) => code === 'change-broke-requests').map(({ title }) => title),
    [
      'Requests were throttled 91 times after quota request_percentage was set',
      'CreateTopics failed 4 times after quota controller_mutation_rate was set',
    ],
  );
});

test("the client that uses up a user's quota is named to the other client, and not the reverse", async (t) => {
  const checkout = await throttleOf(recording('user-quota'), 'checkout');
  t.regex(checkout?.advice ?? '', /slow down client "loader"/);

  const loader = await throttleOf(recording('user-quota'), 'loader');
  t.regex(loader?.advice ?? '', /slow it down/);
  t.notRegex(loader?.text ?? '', /checkout/);
});

/** Client "shop" gets a quota of 10 kB/s. In each second, one Fetch returns `bytes`, and the next is throttled. */
function throttledConsumer(bytes: number, throttleTimeMs: number): Captures {
  const asked = { 'orders-0': {} };
  const records = bytes === 0 ? [] : [batch(1, { valueBytes: bytes })];
  const fetches = range(10).flatMap((second) => [
    fetchExchange(second + 1, asked, { 'orders-0': { records } }),
    changed(fetchExchange(second + 1.5, asked, {}), {}, { throttleTimeMs }),
  ]);
  return [ops(quota(0, 'consumer_byte_rate', 10_000)), connectionFrom('shop', fetches)];
}

for (const [consumer, capture, isBlamed] of [
  ['fetches next to nothing, and is throttled briefly', throttledConsumer(100, 500), false],
  ['fetches as much as it allows', throttledConsumer(10_000, 500), true],
  ['gets nothing, and is throttled for longer than request_percentage would', throttledConsumer(0, 4000), true],
] as const) {
  test(`a new consumer_byte_rate is ${isBlamed ? 'the' : 'no proven'} cause if the consumer ${consumer}`, async (t) => {
    const change = (await findingsIn(capture)).find(({ code }) => code === 'change-broke-requests');
    t.is(Boolean(change?.cause), isBlamed);
  });
}

for (const [name, isShared] of [
  ['user-quota', true],
  ['quota-of-its-own', false],
  ['quota-on-another-broker', false],
] as const)
  test(`another client of the user is ${isShared ? '' : 'not '}blamed in ${name}`, async (t) => {
    const findings = (await findingsIn(`test/data/findings/${name}.pcap.gz`)).filter(({ code }) => code === 'throttled');
    t.not(findings.length, 0);
    t.is(
      findings.some(({ text }) => text.includes('that they share')),
      isShared,
    );
  });
