import test from 'ava';
import { trace } from '../../../src/index.ts';
import { captureOf, describeConfigs, metadata, type ScriptedExchange } from '../../helpers/lab.ts';

const NODES = [1, 2, 3].map((id) => [id, `10.0.0.${id}`, 9092] as const);
const [ON_TOPIC, DEFAULT] = [1, 5];
const SECONDS_APART = 10;

type Lookup = (at: number, name: string) => ScriptedExchange;

const defaults = Array.from({ length: 8 }, (_, n) => ({ key: `k${n}`, value: 'v', source: DEFAULT }));

/** Each response has `value-NAME` only in the detail of its description. */
const LOOKUPS: Record<string, Lookup> = {
  DescribeConfigs: (at, name) => describeConfigs(at, 'topic:orders', [...defaults, { key: 'x', value: `value-${name}`, source: ON_TOPIC }]),
  DescribeAcls(at, name) {
    const acls = [{ principal: `User:value-${name}`, host: '*', operation: 3, permissionType: 3 }];
    const resources = [{ resourceType: 2, resourceName: 'orders', patternType: 3, acls }];
    const anyName = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const request = { ...anyName, resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
    return { api: 29, version: 1, at, request, response: { throttleTimeMs: 0, errorCode: 0, errorMessage: null, resources } };
  },
};

/** `2B` is a response of broker 2 with the value B. A step is written as its value, its count and its brokers. */
async function stepsOf(apiName: string, history: string): Promise<string[]> {
  const events = history.split(' ').map(([broker, name = ''], index) => ({ broker, name, at: SECONDS_APART * (index + 1) }));
  const connections = NODES.map(([id, host, port]) => ({
    client: `10.0.0.9:4000${id}`,
    server: `${host}:${port}`,
    closedBy: null,
    script: [
      metadata(0, NODES),
      ...events.flatMap(({ broker, name, at }) => (Number(broker) === id ? (LOOKUPS[apiName]?.(at, name) ?? []) : [])),
    ],
  }));

  const steps = (await trace(captureOf(...connections))).filter((step) => step.apiName === apiName);
  return steps.map(({ text, count, brokers }) => `${/value-(\w)/.exec(text)?.[1]}×${count} at ${brokers.join()}`);
}

const CASES: Record<string, [history: string, steps: string[]]> = {
  'brokers agree': ['1A 2A 3A 1A', ['A×4 at 1,2,3']],
  'a change reaches all brokers': ['1A 2A 3A 1B 2B 3B', ['A×3 at 1,2,3', 'B×3 at 1,2,3']],
  'only other brokers show a change and its undo': ['1A 2B 3B 1A 2A', ['A×1 at 1', 'B×2 at 2,3', 'A×2 at 1,2']],
  'one broker alternates': ['1A 1B 1A 1B', ['A×1 at 1', 'B×1 at 1', 'A×1 at 1', 'B×1 at 1']],
  'three brokers differ': ['1A 2B 3C', ['A×1 at 1', 'B×1 at 2', 'C×1 at 3']],
  'brokers disagree for an hour, and then one changes': [
    `${'1A 2B 3A '.repeat(120)}2C`,
    ['A×1 at 1', 'B×1 at 2', 'A×2 at 3,1', 'B×1 at 2', 'A×237 at 3,1', 'B×118 at 2', 'C×1 at 2'],
  ],
};

for (const apiName of Object.keys(LOOKUPS)) {
  for (const [about, [history, steps]] of Object.entries(CASES)) {
    test(`trace has a step for each different ${apiName} response if ${about}`, async (t) =>
      t.deepEqual(await stepsOf(apiName, history), steps));
  }
}
