import test, { type ExecutionContext } from 'ava';
import { closingListOf } from '../configs/simulation/output.ts';
import { alter, type Config, describeConfigs, describeTogether, metadata, type ScriptedConnection } from '../helpers/lab.ts';
import { screenOf } from './terminal-screen.ts';

const [ON_TOPIC, DEFAULT] = [1, 5];
const [HOUR, FOUR_DAYS, TWO_WEEKS] = ['3600000', '345600000', '1209600000'];
const NODES = [1, 2, 3].map((id) => [id, `10.0.0.${id}`, 9092] as const);
const FIRST_SCREEN_LINES = 24;

const nameOf = (topic: number) => `shop.orders.${topic}`;
const defaults: Config[] = Array.from({ length: 35 }, (_, n) => ({ key: `k${n}`, value: 'v', source: DEFAULT }));

/** The topics inherit a retention that is not Kafka's default, and every third has an override. `retention` is that of the first. */
function describeTopics(at: number, count: number, retention: Config = { key: 'retention.ms', value: FOUR_DAYS, source: DEFAULT }) {
  const topics = Array.from({ length: count }, (_, topic) =>
    describeConfigs(at, `topic:${nameOf(topic)}`, [
      ...defaults,
      topic === 0 ? retention : { key: 'retention.ms', value: FOUR_DAYS, source: DEFAULT },
      { key: 'min.insync.replicas', value: topic % 3 ? '1' : '2', source: topic % 3 ? DEFAULT : ON_TOPIC },
    ]),
  );
  return describeTogether(...topics);
}

const override = (value: string): Config => ({ key: 'retention.ms', value, source: ON_TOPIC });
const write = (at: number, value: string) => alter(at, `topic:${nameOf(0)}`, [['retention.ms', 0, value]]);

function atBrokers(...scripts: ScriptedConnection['script'][]): ScriptedConnection[] {
  return scripts.map((script, index) => ({
    client: `10.0.0.9:${40_000 + index}`,
    server: `10.0.0.${index + 1}:9092`,
    script: [metadata(0, NODES), ...script],
  }));
}

/** Three brokers are asked in turn, before and after one write. */
function screenWith(t: ExecutionContext, count: number) {
  const scriptOf = (broker: number) => [describeTopics(10 * broker, count), describeTopics(100 + 10 * broker, count, override(HOUR))];
  return screenOf(t, atBrokers(scriptOf(1), scriptOf(2), [describeTopics(30, count), write(50, HOUR)]), [], 120);
}

const writeLineOf = (screen: string) => screen.split('\n').findIndex((line) => line.includes(' altered topic '));

for (const count of [1, 2, 3, 4, 6, 12, 20]) {
  test.serial(`the default view of ${count} topics names them all, has each note once, and is no longer than that of 200`, async (t) => {
    const [screen, screenOfMany] = [await screenWith(t, count), await screenWith(t, 200)];
    const list = screen.slice(0, screen.indexOf('\nThe fields of'));

    for (let topic = 0; topic < count; topic++) t.regex(list, new RegExp(`${nameOf(topic)}\\b`));
    t.is(list.match(/is not Kafka's built-in default/g)?.length, 1);
    t.notRegex(list, /--full names all/);

    t.true(screen.split('\n').length <= screenOfMany.split('\n').length, screen);
    t.true(writeLineOf(screen) > 0 && writeLineOf(screen) < FIRST_SCREEN_LINES, list);
  });
}

test.serial(
  'the closing list ends with the newest value if a change is undone and repeated between the responses of a broker',
  async (t) => {
    const read = (at: number, value: string) => describeTopics(at, 1, override(value));
    const connections = atBrokers(
      [read(10, TWO_WEEKS), read(50, HOUR), read(110, HOUR)],
      [read(20, TWO_WEEKS), read(70, TWO_WEEKS), read(120, HOUR)],
      [write(30, HOUR), read(40, HOUR), write(60, TWO_WEEKS), read(80, TWO_WEEKS), write(90, HOUR)],
    );

    const { entries } = closingListOf(await screenOf(t, connections, [], 400));
    t.deepEqual(
      entries.map(({ values }) => values),
      [[TWO_WEEKS, HOUR, TWO_WEEKS, HOUR]],
    );
  },
);
