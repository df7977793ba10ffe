import test from 'ava';
import { hostOf } from '../../../src/base/text/endpoint.ts';
import { dissect } from '../../../src/index.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { range } from '../../helpers/group-lab.ts';
import { captureOf } from '../../helpers/lab.ts';
import { batch, produce } from '../../helpers/traffic-lab.ts';
import { findingsIn } from '../rules/scene.ts';
import { RESTARTING_HOST, restartsBesideNamesake } from './namesakes.ts';

test("a loop's packet and command belong to the member that restarts, and not to its namesake", async (t) => {
  const capture = captureOf(...restartsBesideNamesake());
  const [loop] = await findingsIn(capture);
  t.like(loop, { code: 'group-unsettled', count: 8 });
  t.deepEqual(loop?.see.slice(0, 7), ['trace', '--client-id', 'app', '--client', RESTARTING_HOST, '--group', 'billing']);

  const exchanges = await Array.fromAsync(dissect(capture, { apis: 'all' }));
  const cited = exchanges.find(({ requestFrame }) => requestFrame?.packet === loop?.packet);
  t.is(hostOf(cited?.client ?? ''), RESTARTING_HOST);
});

for (const [name, packet, which] of [
  ['coordinator-holds-syncgroup', 848, "the leader's request in that rebalance, and not in the one before"],
  ['static-member-is-gone', 59, 'the last request of a member that is gone'],
] as const) {
  test(`the packet of a slow rebalance is ${which}`, async (t) => {
    const findings = await findingsIn(`test/data/answers/consumers/${name}.pcap.gz`);
    t.is(findings.find(({ code }) => code === 'rebalance-slow')?.packet, packet);
  });
}

for (const [refusedHosts, option] of [
  [['10.0.0.8'], '10.0.0.8'],
  [['10.0.0.7', '10.0.0.9'], '10.0.0.7,10.0.0.9'],
  [['10.0.0.7', '10.0.0.8', '10.0.0.9'], null],
] as const) {
  test(`if ${refusedHosts.length} of 3 hosts with one client id are refused, --client is ${option ?? 'left out'}`, async (t) => {
    const connections = ['10.0.0.7', '10.0.0.8', '10.0.0.9'].map((host, index) => {
      const errorCode = errorCodeOf(refusedHosts.some((each) => each === host) ? 'MESSAGE_TOO_LARGE' : 'NONE');
      return {
        client: `${host}:${5000 + index}`,
        script: range(5).map((at) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } })),
      };
    });
    const [refusal] = await findingsIn(connections);
    t.is(refusal?.code, 'records-refused');
    t.is(refusal?.see.join(' ').match(/--client (\S+)/)?.[1] ?? null, option);
  });
}

test("a command for several clients keeps their proxy's connections", async (t) => {
  const findings = await findingsIn('test/data/answers/places/compose-broker-not-up-yet.pcap.gz');
  t.deepEqual(findings.find(({ code }) => code === 'closed-unanswered')?.see, ['trace']);
});
