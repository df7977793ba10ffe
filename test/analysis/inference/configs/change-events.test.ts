import test from 'ava';
import { connectionFrom, unanswered } from '../../../helpers/cluster-lab.ts';
import { alter, captureOf, type ScriptedExchange, saslAuthenticate, saslHandshake } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { pageOf } from '../../../report/incident.ts';
import { APPEND, DELETE, hour, OWN, oncall, ops, read, SET, set, week } from '../../rules/configs/config-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

const KEY = 'segment.ms';

/** One request with the resources of both. */
function together(one: ScriptedExchange, other: ScriptedExchange): ScriptedExchange {
  const both = (side: 'request' | 'response', member: string) => ({
    ...one[side],
    [member]: [one, other].flatMap((each) => (each[side] as Record<string, unknown[]>)[member] ?? []),
  });
  return { ...one, request: both('request', 'resources'), response: both('response', 'responses') } as ScriptedExchange;
}

const readBoth = (at: number, value: string) =>
  ['a', 'b'].map((name, index) => read(at + index / 10, { [KEY]: value }, OWN, `topic:${name}`));
const as = (user: string, write: ScriptedExchange) =>
  connectionFrom('ops', [saslHandshake(write.at - 0.2, 'PLAIN'), saslAuthenticate(write.at - 0.1, `\0${user}\0secret`, ''), write]);

test('a page keeps apart the equal writes of two users with one client id', async (t) => {
  const capture = captureOf(oncall(read(0, { [KEY]: hour }, OWN)), as('ann', set(1, KEY, hour)), as('bob', set(3, KEY, hour)));
  const { stdout } = await runCli(['describe', 'topic', 'orders', '-f', 'table', scratchFile(t, 'users.pcap', capture)]);
  t.regex(`${stdout}`, /\(User:ann\) set segment\.ms.*\n.*\(User:bob\) set segment\.ms/);
});

test('an unanswered write does not share a finding with an accepted one', async (t) => {
  const writes = ops(set(2, KEY, hour, 'topic:a'), unanswered(set(3, KEY, hour, 'topic:b')));
  const findings = await findingsIn([writes, oncall(...readBoth(1, week), ...readBoth(5, hour))]);
  const changes = findings.filter(({ code }) => code === 'config-changed');
  t.deepEqual(changes.map(({ text }) => text.includes('may have')).sort(), [false, true]);
});

const REQUESTS: [about: string, script: ScriptedExchange[], markCount: number][] = [
  ['sets one value twice', [...readBoth(1, hour), together(set(2, KEY, week, 'topic:a'), set(2, KEY, week, 'topic:b'))], 1],
  [
    'deletes an override, and sets another to the default',
    [
      ...readBoth(1, hour),
      together(alter(2, 'topic:a', [[KEY, DELETE, null]]), alter(2, 'topic:b', [[KEY, SET, week]])),
      read(3, { [KEY]: week }, undefined, 'topic:a'),
    ],
    2,
  ],
  [
    'appends different items to unknown lists',
    [
      together(
        alter(2, 'topic:a', [['leader.replication.throttled.replicas', APPEND, '0:1']]),
        alter(2, 'topic:b', [['leader.replication.throttled.replicas', APPEND, '0:2']]),
      ),
    ],
    2,
  ],
];

for (const [about, script, markCount] of REQUESTS)
  test(`the report's marks for a request that ${about}`, async (t) => {
    const { report } = await pageOf(scratchFile(t, 'request.pcap', captureOf(ops(...script))));
    t.is(report.marks.length, markCount);
  });
