import { globSync } from 'node:fs';
import { sep } from 'node:path';
import test from 'ava';
import { sweep } from '../../helpers/sweep.ts';
import { Recording } from '../cuts/recording.ts';
import { checkLaw } from './law.ts';

const recordings = globSync(['captures/*.pcap*', 'test/data/**/*.pcap*'], { exclude: ['**/*.ndjson'] })
  .map((path) => path.replaceAll(sep, '/'))
  .sort();

for (const path of sweep(recordings)) test.serial(`no host's part of ${path} claims more than the whole`, checkLaw, path);

// The law allows silence, so these check what is left to say. A question mark stands for a possible problem.
for (const [about, name, host, expected] of [
  ['a redirect is no list of all brokers', 'answers/places/k8s-broker-returns-with-a-new-address-in-the-pod', '10.244.2.10', []],
  ['Metadata just after a close shows the handover', 'consumers/stall-ends-after-move', '10.96.14.55', []],
  ['a client may have gone on at another broker', 'shippers/one-broker-stops', '127.18.0.34', ['broker-stopped?']],
  ['a redirected producer may have succeeded at the new leader', 'findings/retry-merges-two-batches', '10.78.0.12', ['records-refused?']],
  ['a broker is refused while another one starts', 'findings/refused-during-a-restart', '10.78.0.12', ['connection-refused?']],
  [
    'a client without a coordinator needs no advertised address',
    'answers/places/compose-transaction-topic-needs-three-brokers',
    '172.18.0.2',
    ['request-refused'],
  ],
  ['a crash stays a problem at the broker itself', 'findings/killed-and-one-packet-lost', '127.0.1.13', ['broker-stopped']],
  ['a late poll stays a problem at the coordinator', 'consumers/poll-aiokafka.client', '127.0.10.1', ['group-unsettled']],
] as const) {
  test.serial(`on one host, ${about}`, async (t) => {
    const part = (await Recording.open(`test/data/${name}.pcap.gz`)).onHost(host);
    const { findings } = await part.readFile(part.lastPacket);
    const alarms = findings
      .map(({ row }) => row)
      .filter(({ code, severity, isPossibleProblem }) => (severity === 'problem' || isPossibleProblem) && code !== 'capture-incomplete');
    t.deepEqual(
      alarms.map(({ code, isPossibleProblem }) => (isPossibleProblem ? `${code}?` : code)),
      [...expected],
    );
  });
}
