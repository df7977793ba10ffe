// Compares the default view with the NDJSON of the same random capture: whatever the view merges, it must not lose a changed value, a
// write, an error or a user.

import test from 'ava';
import { errorCodeOf } from '../helpers/error-codes.ts';
import {
  alter,
  captureOf,
  deleteTopics,
  describeConfigs,
  describeTogether,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { fc } from '../helpers/seeded.ts';

const KEYS = ['key.a', 'key.b'] as const;
const TOPICS = Array.from({ length: 24 }, (_, number) => `t${String(number).padStart(2, '0')}`);
const [ON_TOPIC, FOR_BROKERS] = [1, 3];

const fates = fc.oneof(
  { weight: 6, arbitrary: fc.constant('NONE') },
  { weight: 1, arbitrary: fc.constantFrom('TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION', 'unanswered') },
);

/** One client's connection. With `isHidden`, the capture lacks it, so that values change without a write. */
const steps = fc.record({
  action: fc.constantFrom('poll', 'poll', 'poll together', 'poll together', 'alter', 'alter the default', 'delete'),
  topics: fc.oneof(fc.subarray(TOPICS.slice(0, 3), { minLength: 1 }), fc.constant(TOPICS)),
  key: fc.constantFrom(...KEYS),
  value: fc.constantFrom('111', '222', '333'),
  fate: fates,
  clientId: fc.constantFrom('adminclient-1', 'kafka-ui'),
  host: fc.constantFrom('10.0.1.7', '10.0.1.8'),
  user: fc.constantFrom(null, 'alice', 'bob', 'carol'),
  isHidden: fc.boolean(),
});
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

/** Applies writes, and describes their results, as one broker would. */
class Cluster {
  /** By topic and key. The topic is empty for the defaults of all brokers. */
  readonly #values = new Map<string, string>();

  exchangesOf({ action, topics, key, value, fate }: Step): ScriptedExchange[] {
    const errorCode = fate === 'unanswered' ? 0 : errorCodeOf(fate);
    if (action === 'poll') return topics.map((topic) => this.#describe(topic, errorCode));
    if (action === 'poll together') return [describeTogether(...topics.map((topic) => this.#describe(topic, errorCode)))];

    const written = action === 'alter the default' ? [''] : topics;
    for (const topic of errorCode === 0 ? written : []) {
      if (action === 'delete') for (const each of KEYS) this.#values.delete(`${topic} ${each}`);
      else this.#values.set(`${topic} ${key}`, value);
    }
    if (action === 'delete') return [deleteTopics(0, Object.fromEntries(topics.map((topic) => [topic, errorCode])))];
    return written.map((topic) => alter(0, topic === '' ? 'broker:' : `topic:${topic}`, [[key, 0, value]], { errorCode }));
  }

  #describe(topic: string, errorCode: number): ScriptedExchange {
    const configs = KEYS.map((key) => {
      const own = this.#values.get(`${topic} ${key}`);
      return { key, value: own ?? this.#values.get(` ${key}`) ?? '999', source: own === undefined ? FOR_BROKERS : ON_TOPIC };
    });
    return describeConfigs(0, `topic:${topic}`, errorCode === 0 ? configs : [], { errorCode });
  }
}

function connectionsOf(story: readonly Step[]): ScriptedConnection[] {
  const cluster = new Cluster();
  return story.flatMap((step, index) => {
    const { action, fate, clientId, host, user, isHidden } = step;
    const exchanges = cluster.exchangesOf(step).map((each) => (fate === 'unanswered' ? { ...each, response: null } : each));
    if (isHidden && !action.startsWith('poll')) return [];

    const login = user === null ? [] : [saslHandshake(0, 'PLAIN'), saslAuthenticate(0, `\0${user}\0password`)];
    const script = [...login, ...exchanges].map((each, correlationId) => ({
      ...each,
      clientId,
      correlationId,
      at: index + correlationId / 100,
    }));
    return { client: `${host}:${40_000 + index}`, script };
  });
}

interface Result {
  readonly resourceName?: string;
  readonly errorName: string;
  readonly configs?: readonly { readonly name: string; readonly value: string }[];
}

/** The members of an NDJSON line that the test reads. */
interface Line {
  readonly number: number;
  readonly time: string;
  readonly apiName: string;
  readonly client: string;
  readonly clientId: string;
  readonly principal: string | null;
  readonly request: { readonly resources?: readonly Result[]; readonly topicNames?: readonly string[] };
  readonly response: { readonly results?: readonly Result[]; readonly responses?: readonly Result[] } | null;
}

/** The entries of the list, each in one line. An entry begins in the first column. */
class List {
  readonly #entries: readonly string[];

  constructor(screen: string) {
    const [list = ''] = screen.split(/^(?:Changes seen|The fields of)/m);
    this.#entries = list.split(/\n(?=\S)/).map((entry) => entry.replaceAll(/\s+/g, ' '));
  }

  /** The entry that has an exchange, followed by the one that it refers to with "as in". */
  ofExchange(number: number): string {
    const entry = this.#entries.find((each) => {
      const [, first, last = first] = /^#(\d+)(?: to #(\d+))?/.exec(each) ?? [];
      return Number(first) <= number && number <= Number(last);
    });
    const original = /changed as in #(\d+)/.exec(entry ?? '')?.[1];
    return `${entry ?? ''} ${original === undefined ? '' : this.ofExchange(Number(original))}`;
  }

  /** The entries of the writes in the second of `time`. */
  writesAt(time: string): string[] {
    const clock = time.slice(11, 19);
    return this.#entries.filter((each) => {
      const [, first, last = first] = /^([\d:]{8})(?: to ([\d:]{8}))?/.exec(each) ?? [];
      return first !== undefined && last !== undefined && first <= clock && clock <= last;
    });
  }

  /** All entries up to that of an exchange. */
  until(number: number): string {
    return this.#entries.filter((each) => Number(/^#(\d+)/.exec(each)?.[1]) <= number).join(' ');
  }
}

function namesClient(entry: string, { client, clientId, principal }: Line): boolean {
  const hasHost = clientId !== 'adminclient-1' || entry.includes(client.split(':')[0] ?? '');
  const hasUser = principal === null || principal === 'User:ANONYMOUS' || entry.includes(principal);
  return entry.includes(`"${clientId}"`) && hasHost && hasUser;
}

function namesOrCounts(entry: string, name: string): boolean {
  return entry.includes(name) || /\d+ more|more than \d+ resources/.test(entry);
}

/** What the list lacks of DescribeConfigs exchanges. */
function missingReads(list: List, reads: readonly Line[]): string[] {
  const missing: string[] = [];
  const lastValues = new Map<string, string>();
  for (const line of reads) {
    const entry = list.ofExchange(line.number);
    const expect = (isShown: boolean, what: string) => isShown || missing.push(`#${line.number} lacks ${what}: ${entry}`);
    expect(namesClient(entry, line), 'its client');
    if (line.response === null) expect(/unanswered|no response/.test(entry), 'the missing response');

    for (const { resourceName = '', errorName, configs = [] } of line.response?.results ?? []) {
      const isCountedRepeat = /an error|including \d+ error/.test(entry) && list.until(line.number).includes(errorName);
      const isNamedError = entry.includes(errorName) && namesOrCounts(entry, resourceName);
      if (errorName !== 'NONE') expect(isNamedError || isCountedRepeat, errorName);

      for (const { name, value } of configs) {
        const old = lastValues.get(`${resourceName} ${name}`) ?? value;
        lastValues.set(`${resourceName} ${name}`, value);
        if (old !== value)
          expect(entry.includes(`${name} ${old} → ${value}`) && namesOrCounts(entry, resourceName), `the change of ${resourceName}`);
      }
    }
  }
  return missing;
}

/** The writes that the list lacks. */
function missingWrites(list: List, writes: readonly Line[]): string[] {
  return writes.flatMap((line) => {
    const [resource] = line.request.resources ?? [];
    const names = line.request.topicNames ?? [resource?.resourceName || 'all brokers'];
    const action = resource?.configs?.map(({ name, value }) => `${name}=${value}`).join() ?? 'delet';
    const errorName = line.response?.responses?.[0]?.errorName ?? 'may or may not';

    const isShown = (name: string) => (entry: string) => {
      const hasAction = entry.includes(action) || entry.includes('the same values again');
      const hasResult = errorName === 'NONE' ? !entry.includes('tried') : entry.includes(errorName);
      return (
        hasAction && hasResult && namesOrCounts(entry, name) && namesClient(entry, line) && entry.includes(line.client.split(':')[0] ?? '')
      );
    };
    return names
      .filter((name) => !list.writesAt(line.time).some(isShown(name)))
      .map((name) => `${line.apiName} of ${name} at ${line.time}`);
  });
}

test.serial('the default view shows or counts each changed value, write, error and user of the NDJSON', async (t) => {
  t.timeout(120_000);
  const property = fc.asyncProperty(
    fc.array(steps, { minLength: 4, maxLength: 14 }),
    fc.constantFrom(60, 80, 120),
    async (story, columns) => {
      const file = scratchFile(t, 'a.pcap', captureOf(...connectionsOf(story)));
      const linesOf = async (apis: string): Promise<Line[]> => {
        const { stdout } = await runInProcess(['-q', '--api', apis, file]);
        return stdout
          .toString()
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line));
      };
      const screen = (await runInProcess(['-q', '--no-color', file], { columns, rows: 24 })).stdout.toString();

      const list = new List(screen);
      const missing = [
        ...missingReads(list, await linesOf('DescribeConfigs')),
        ...missingWrites(list, await linesOf('IncrementalAlterConfigs,DeleteTopics')),
      ];
      if (missing.length > 0) throw new Error(`${missing.slice(0, 3).join('\n')}\n\n${screen.split('The fields of')[0]}`);
    },
  );
  await t.notThrowsAsync(fc.assert(property, { numRuns: 150 }));
});
