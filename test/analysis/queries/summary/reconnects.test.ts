import test from 'ava';
import { summary } from '../../../../src/library/analyses.ts';

const recordings = [
  ['test/data/routine/kafka-go-reconnects.pcap.gz', 'go-solo', 1],
  // This consumer also closes its connections at each rebalance.
  ['test/data/malformed/subscription.pcap.gz', 'go-mixed', 1],
] as const;

for (const [path, clientId, starts] of recordings) {
  test(`kafka-go's immediate reconnect in ${path} is no restart`, async (t) => {
    const profile = (await summary(path)).find((row) => row.type === 'profile' && row.clientId === clientId);
    t.like(profile, { starts });
  });
}
