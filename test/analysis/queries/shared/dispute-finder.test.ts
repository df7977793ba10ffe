import test from 'ava';
import { disputesIn } from '../../../../src/analysis/queries/shared/configs/dispute-finder.ts';
import type { Dispute } from '../../../../src/configs/conclusions/disputes.ts';
import { THE_END } from '../../../../src/request/instants.ts';
import { connectionOnPort } from '../../../helpers/group-lab.ts';
import { alter, type Config, captureOf, describeConfigs, describeTogether, metadata } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { modelOf } from '../../rules/scene.ts';

const NODES = [1, 2].map((id) => [id, `10.0.0.${id}`, 9092] as const);

/** The brokers have different defaults for `retention.ms`. */
function broker(id: number) {
  const inherited = { key: 'retention.ms', value: `${id}000`, source: 4 };
  const segment = (value: string) => ({ key: 'segment.ms', value, source: 1 });
  const topic = (name: string, ...configs: Config[]) => describeConfigs(id, `topic:${name}`, configs);
  const together = describeTogether(
    topic('plain', inherited),
    topic('overriding', { key: 'retention.ms', value: '5', source: 1 }),
    topic('other-key', inherited, segment('7')),
    topic('two-disputes', inherited, segment(`${id}`)),
    topic('written', inherited),
    topic('last', inherited),
  );
  const script = [metadata(0, NODES), together, describeConfigs(100 + id, 'topic:later', [inherited])];
  return { ...connectionOnPort('console', id, script), server: `10.0.0.${id}:9092` };
}

const CONNECTIONS = [broker(1), broker(2), connectionOnPort('ops', 9, alter(50, 'topic:written', [['retention.ms', 0, '9']]))];

function factsOf(disputes: readonly Dispute[]) {
  return disputes.map(({ key, runs, currentRuns }) => [
    key,
    ...[runs, currentRuns].map((each) => each.map(({ server, entry, first, last }) => [server.address, entry.value, first, last])),
  ]);
}

test('each topic gets the disputes that it would get alone, and those that were described alike share them', async (t) => {
  const scope = await modelOf(CONNECTIONS);
  const { configs } = scope.model;
  const found = new Map(Array.from(configs.resources(), (resource) => [resource.name, disputesIn(scope).inAnyCluster(resource)]));

  for (const resource of configs.resources())
    t.deepEqual(factsOf(found.get(resource.name) ?? []), factsOf(configs.history.disputesInAnyCluster(resource, THE_END)), resource.name);

  const sharing = [...found].filter(([, disputes]) => disputes === found.get('plain'));
  t.deepEqual(
    sharing.map(([name]) => name),
    ['plain', 'other-key', 'last'],
  );
});

test('topics on which servers differ alike share a table, whose times cover all of them', async (t) => {
  const { stdout } = await runCli(['timeline', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(...CONNECTIONS))]);
  t.is(stdout.match(/^Servers differ on retention\.ms/gm)?.length, 1);
  t.regex(stdout, /and 4 more +retention\.ms +broker 2 +2000 .* 22:13:22 +22:15:02$/m);
  t.regex(stdout, /log\.retention\.ms=1000 on broker 1; log\.retention\.ms=2000 on broker 2/);
});

test('a difference that no default of the brokers explains gets its possible causes', async (t) => {
  const overriding = (id: number) => {
    const script = [metadata(0, NODES), describeConfigs(id, 'topic:orders', [{ key: 'retention.ms', value: `${id}000`, source: 1 }])];
    const again = describeConfigs(100 + id, 'topic:orders', [{ key: 'retention.ms', value: `${id}000`, source: 1 }]);
    return { ...connectionOnPort('console', id, [...script, again]), server: `10.0.0.${id}:9092` };
  };

  const { stdout } = await runCli(['timeline', '-f', 'table', scratchFile(t, 'a.pcap', captureOf(overriding(1), overriding(2)))]);
  t.regex(stdout, /No known change explains .* stopped receiving metadata .* changed and changed back/);
});
