import test from 'ava';
import { range } from '../../helpers/group-lab.ts';
import { describeConfigs } from '../../helpers/lab.ts';
import { runInProcess } from '../../helpers/run-cli.ts';
import { inTurn, rowsOf, screenOf } from '../../output/terminal-screen.ts';

// What the commands say about the recordings that test/data/configs/README.md describes.

const statements: [capture: string, args: string[], expected: RegExp, never: RegExp][] = [
  ['retention-in-hours', ['summary'], /overrides the broker's default retention\.ms=259200000 \(3 days\)/, /Kafka's default/],
  [
    'retention-in-hours',
    ['describe', 'topic', 'parcel-events'],
    /overrides the broker's default retention\.ms=259200000 \(3 days\)/,
    /overrides Kafka's default/,
  ],
  [
    'limit-raised-and-undone',
    ['summary'],
    /changed to 1048576 \(1 MiB\), but a later DescribeConfigs response still had 2048 \(2 KiB\)/,
    /was 1048576/,
  ],
  ['deletion-behind-a-proxy', ['-f', 'line', '--api', 'DeleteTopics'], /scratch-1/, /scratch-1.*scratch-1/],
  ['deletion-behind-a-proxy-whole', ['-f', 'line', '--api', 'DeleteTopics'], /scratch-1/, /scratch-1.*scratch-1/],
  ['geneve-gso-partial', [], /broker 1: 352 configs/, /missing|not captured/],
  [
    'plan-is-denied',
    [],
    /#2 to #40 .* TOPIC_AUTHORIZATION_FAILED, as in #1, for 39 resources: .* and 33 more; --full names all/,
    /The fields of #2/,
  ],
  ['plan-is-denied', ['--full'], /39 resources:( topic shop\.stream-\d+,?){39}/, /33 more/],
];

for (const [capture, args, expected, never] of statements)
  test.serial(`the statement about ${capture}: ${args.join(' ')}`, async (t) => {
    const { stdout } = await runInProcess([...args, '--no-color', `test/data/configs/${capture}.pcap.gz`], { columns: 120, rows: 50 });
    const text = stdout.toString().replace(/\s+/g, ' ');
    t.regex(text, expected);
    t.notRegex(text, never);
  });

const topicsWith = (configsOf: (index: number) => Record<string, string>) =>
  inTurn(
    range(100).map((index) => {
      const configs = Object.entries(configsOf(index)).map(([key, value]) => ({ key, value, source: 1 }));
      return describeConfigs(0, `topic:payments.events-${100 + index}`, configs);
    }),
  );

test.serial('the overrides of many topics have the key, the value and the topics in one line', async (t) => {
  const topics = topicsWith((index) => ({ 'cleanup.policy': index === 7 ? 'compact' : 'delete' }));
  for (const args of [['describe'], ['describe', '--key', 'cleanup.policy']]) {
    const rows = rowsOf(await screenOf(t, topics, args, 80));
    t.deepEqual(rows.slice(rows.indexOf('key | value | resources')).slice(1, 4), [
      'cleanup.policy | delete | 99 topics: payments.events-100, …',
      'cleanup.policy | compact | topic payments.events-107',
      'To see all names, use describe with --full.',
    ]);
    t.is(new Set((await screenOf(t, topics, [...args, '--full'], 80)).match(/payments\.events-\d+/g)).size, 100);
  }
});

test.serial('a key with many values leaves room for the other keys', async (t) => {
  const topics = topicsWith((index) => ({ 'retention.bytes': `${index}`, 'segment.ms': '1000' }));
  t.regex(await screenOf(t, topics, ['describe']), /41 more lines with --full.*segment\.ms +1000 \(1 s\) +100 topics/s);
});
