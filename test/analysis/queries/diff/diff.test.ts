import test from 'ava';
import type { ConfigComparison } from '../../../../src/analysis/queries/diff/diff.ts';
import { parseSide } from '../../../../src/analysis/queries/diff/diff-side.ts';
import { captureInputs } from '../../../../src/base/platform/given-capture.ts';
import type { FilterOptions } from '../../../../src/filters/filter-options.ts';
import { Difference, type DiffSettings } from '../../../../src/library/diff.ts';
import { observe } from '../../../../src/library/reading.ts';
import { keysOfEveryRelease } from '../../../../src/protocol/schema/config-keys.ts';
import { BROKER } from '../../../../src/protocol/schema/enums.ts';
import { type Config, captureOf, describeAll, describeConfigs, metadata, type ScriptedConnection, timeAt } from '../../../helpers/lab.ts';

interface Options {
  readonly filter?: FilterOptions;
  readonly showSecrets?: boolean;
  readonly onlySet?: boolean;
}

async function comparisonOf(captures: readonly (readonly ScriptedConnection[])[], settings: DiffSettings): Promise<ConfigComparison> {
  const difference = new Difference(captureInputs(captures.map((connections) => captureOf(...connections))), settings);
  for (const run of difference.runs) await run.read((pass) => observe(run.captures, settings, pass));
  return difference.compare();
}

function diffOf(
  left: string,
  right: string,
  connections: readonly ScriptedConnection[],
  { filter, showSecrets = false, onlySet = false }: Options = {},
) {
  return comparisonOf([connections], { left, right, showSecrets, filter: { ...filter, nonDefault: onlySet } });
}

function diffOfCaptures(left: readonly ScriptedConnection[], right: readonly ScriptedConnection[]) {
  return comparisonOf([left, right], {});
}

function textsOf({ rows }: ConfigComparison): string[] {
  const side = (value: (typeof rows)[number]['left']) => (value === null ? 'none' : `${value.value}/${value.source}`);
  return rows.map(({ resourceName, key, left, right }) => `${resourceName} ${key}: ${side(left)} ${side(right)}`);
}

function config(key: string, value: string | null, source = 5, isSensitive = false): Config {
  return { key, value, source, isSensitive };
}

const COMMON_KEYS = keysOfEveryRelease(BROKER).length;
const brokerPair: readonly ScriptedConnection[] = [
  {
    server: '10.0.0.1:9092',
    script: [
      describeAll(0, 'broker:1', [config('threads', '1'), config('rack', 'a', 4), config('same', 'x'), config('only.here', 'y', 4)]),
    ],
  },
  {
    server: '10.0.0.2:9092',
    client: '10.0.0.9:40001',
    script: [describeAll(1, 'broker:2', [config('threads', '1', 2), config('rack', 'b', 4), config('same', 'x')])],
  },
];

test('two brokers differ in value, in source, and in what one has alone', async (t) => {
  const comparison = await diffOf('broker:1', 'broker:2', brokerPair);
  t.deepEqual(textsOf(comparison), ['1 only.here: y/4 none', '1 rack: a/4 b/4', '1 threads: 1/5 1/2']);
  t.like(comparison, { compared: 4 + COMMON_KEYS, neverAsked: 0 });
  t.is(comparison.rows[1]?.left?.time, timeAt(0.001));
  t.is(comparison.rows[1]?.left?.sourceName, 'STATIC_BROKER_CONFIG');
});

test("diff doesn't count a key that was never requested on one side as a difference", async (t) => {
  const asked = {
    ...(brokerPair[0] as ScriptedConnection),
    script: [describeConfigs(0, 'broker:1', [config('rack', 'a', 4)], { keys: ['rack'] })],
  };
  const comparison = await diffOf('broker:1', 'broker:2', [asked, brokerPair[1] as ScriptedConnection]);
  t.deepEqual(textsOf(comparison), ['1 rack: a/4 b/4']);
  t.is(comparison.neverAsked, 2 + COMMON_KEYS);
});

test('servers are compared in the resources that both describe', async (t) => {
  const connections: readonly ScriptedConnection[] = [
    {
      server: '10.0.0.1:9092',
      script: [describeConfigs(0, 'topic:a', [config('x', '1')]), describeConfigs(1, 'topic:left', [config('x', '1')])],
    },
    { server: '10.0.0.2:9092', client: '10.0.0.9:40001', script: [describeConfigs(2, 'topic:a', [config('x', '2')])] },
  ];
  const comparison = await diffOf('server:10.0.0.1:9092', 'server:10.0.0.2:9092', connections);
  t.deepEqual(textsOf(comparison), ['a x: 1/5 2/5']);
  t.like(comparison, { onlyLeft: 1, onlyRight: 0 });
});

test('a server is selected by its port or its host, as with --server', async (t) => {
  const connections: readonly ScriptedConnection[] = [
    { server: '10.0.0.1:19092', script: [describeConfigs(0, 'topic:a', [config('x', '1')])] },
    { server: '10.0.0.2:19093', client: '10.0.0.9:40001', script: [describeConfigs(2, 'topic:a', [config('x', '2')])] },
  ];
  t.deepEqual(textsOf(await diffOf('server:19092', 'server::19093', connections)), ['a x: 1/5 2/5']);
  t.deepEqual(textsOf(await diffOf('server:10.0.0.2', 'server:10.0.0.1', connections)), ['a x: 2/5 1/5']);
  t.throws(() => parseSide('--left', 'server:kafka'), { message: /^--left server takes an address, a network or a port/ });
});

test('two groups are compared, also if an id has an @ or is that of a topic', async (t) => {
  const script = [
    metadata(0, [[1, '10.0.0.1', 9092]], 'east'),
    describeConfigs(1, 'group:a', [config('x', '1', 8)]),
    describeConfigs(2, 'group:b@host', [config('x', '2', 8)]),
    describeConfigs(3, 'topic:a', [config('x', '3', 1)]),
  ];

  for (const right of ['group:b@host', 'group:b@host@east']) {
    const comparison = await diffOf('group:a', right, [{ script }]);
    t.deepEqual(textsOf(comparison), ['a x: 1/8 2/8']);
    t.deepEqual(comparison.rows[0]?.groups, ['a', 'b@host']);
  }
});

const history: readonly ScriptedConnection[] = [
  {
    script: [
      describeAll(0, 'topic:a', [config('x', '1', 1), config('gone', '1', 1)]),
      describeAll(10, 'topic:a', [config('x', '2', 1)]),
      describeAll(20, 'topic:a', [config('x', '3', 1)]),
    ],
  },
];

test('diff of two times compares the last value seen before each', async (t) => {
  t.deepEqual(textsOf(await diffOf('@+5s', '@+15s', history)), ['a gone: 1/1 none', 'a x: 1/1 2/1']);
  t.deepEqual(textsOf(await diffOf('@2023-11-14T22:13:35Z', '@2023-11-14T22:14:00Z', history)), ['a x: 2/1 3/1']);
  t.deepEqual(textsOf(await diffOf('@+21s', '@+30s', history)), []);
});

test('diff of two captures compares the last value in each', async (t) => {
  const left: readonly ScriptedConnection[] = [
    { script: [describeConfigs(0, 'topic:a', [config('x', '0')]), describeConfigs(1, 'topic:a', [config('x', '1')])] },
  ];
  const right: readonly ScriptedConnection[] = [{ script: [describeConfigs(0, 'topic:a', [config('x', '2')])] }];
  t.deepEqual(textsOf(await diffOfCaptures(left, right)), ['a x: 1/5 2/5']);
});

test('diff compares a broker with itself if it responded on both sides', async (t) => {
  const told = (server: string, at: number, value: string, client: string): ScriptedConnection => ({
    server,
    client,
    script: [describeConfigs(at, 'topic:a', [config('x', value)])],
  });
  const nodes: ScriptedConnection = {
    client: '10.0.0.7:1',
    script: [
      metadata(0, [
        [1, '10.0.0.1', 9092],
        [2, '10.0.0.2', 9092],
      ]),
    ],
  };
  const left = [nodes, told('10.0.0.1:9092', 1, 'one', '10.0.0.9:1'), told('10.0.0.2:9092', 2, 'two', '10.0.0.9:2')];
  const right = [nodes, told('10.0.0.1:9092', 1, 'one', '10.0.0.9:1')];
  t.deepEqual(textsOf(await diffOfCaptures(left, right)), []);
  t.deepEqual(textsOf(await diffOfCaptures(left, [told('10.0.0.3:9092', 1, 'three', '10.0.0.9:3')])), ['a x: two/5 three/5']);
});

test('diff keeps a known source if a version 0 response repeats the value, and drops it if the value is new', async (t) => {
  const old = (at: number, value: string) => describeConfigs(at, 'topic:a', [config('x', value)], { version: 0 });
  const connection = (...script: ScriptedConnection['script']): readonly ScriptedConnection[] => [{ script }];
  const now = describeConfigs(0, 'topic:a', [config('x', '1', 1)]);
  t.deepEqual(textsOf(await diffOfCaptures(connection(now, old(1, '1')), connection(now))), []);
  t.deepEqual(textsOf(await diffOfCaptures(connection(now, old(1, '2')), connection(now))), ['a x: 2/null 1/1']);
  t.deepEqual(textsOf(await diffOfCaptures(connection(old(1, '1')), connection(now))), []);
});

test('secrets are compared, and shown only where asked', async (t) => {
  const connections: readonly ScriptedConnection[] = [
    { server: '10.0.0.1:9092', script: [describeConfigs(0, 'broker:1', [config('my.key', 'aaaa', 2, true)])] },
    { server: '10.0.0.2:9092', client: '10.0.0.9:40001', script: [describeConfigs(1, 'broker:2', [config('my.key', 'bbbb', 2, true)])] },
  ];
  t.deepEqual(textsOf(await diffOf('broker:1', 'broker:2', connections)), ['1 my.key: <redacted, 4 bytes>/2 <redacted, 4 bytes>/2']);
  t.deepEqual(textsOf(await diffOf('broker:1', 'broker:2', connections, { showSecrets: true })), ['1 my.key: aaaa/2 bbbb/2']);
});

test('diff compares only the keys that a filter selects', async (t) => {
  t.deepEqual(textsOf(await diffOf('broker:1', 'broker:2', brokerPair, { filter: { key: 'rack' } })), ['1 rack: a/4 b/4']);
  t.deepEqual(textsOf(await diffOf('broker:1', 'broker:2', brokerPair, { filter: { key: 'only.*' } })), ['1 only.here: y/4 none']);
});

test('diff with onlySet leaves out keys that have their default on both sides', async (t) => {
  const connections: readonly ScriptedConnection[] = [
    { server: '10.0.0.1:9092', script: [describeConfigs(0, 'broker:1', [config('vendor.port', '1'), config('rack', 'a')])] },
    {
      server: '10.0.0.2:9092',
      client: '10.0.0.9:40001',
      script: [describeConfigs(1, 'broker:2', [config('vendor.port', '2'), config('rack', 'b', 4)])],
    },
  ];
  t.deepEqual(textsOf(await diffOf('broker:1', 'broker:2', connections, { onlySet: true })), ['1 rack: a/5 b/4']);
});

const sides: readonly (readonly [text: string, kind: string])[] = [
  ['@2026-11-29T18:21:00Z', 'time'],
  ['@+30s', 'time'],
  ['broker:1', 'broker'],
  ['server:[::1]:9092', 'server'],
  ['before.pcap', 'capture'],
  ['./broker:1', 'capture'],
];

for (const [text, kind] of sides) {
  test(`${text} is a ${kind}`, (t) => {
    t.is(parseSide('--left', text).kind, kind as 'time');
  });
}

test('diff refuses an invalid time', (t) => {
  t.throws(() => parseSide('--left', '@yesterday'), { message: /--left/ });
});
