import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { groupBy, sumOf } from '../../../../src/base/collections.ts';
import { readPackets } from '../../../helpers/dissect-packets.ts';
import { pcapFile } from '../../../helpers/packets.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';

// Compares the body of `summary` with what the brokers logged, for the packets of one host in a time window.

/** One record that was written or fetched, or one offset that was committed. */
interface Logged {
  readonly kind: 'write' | 'fetch' | 'commit';
  /** Seconds after `startSeconds`. */
  readonly time: number;
  /** The client's and the broker's. */
  readonly hosts: readonly string[];
  readonly client: string;
  readonly group: string | null;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

const truth: { startSeconds: number; topicsById: Record<string, string>; events: Logged[] } = JSON.parse(
  String(gunzipSync(readFileSync('test/data/truth/racks.json.gz'))),
);
const END = 55;
/** An event this many seconds from an edge of the window may or may not be in the capture. */
const EDGE = 0.7;
/** The positions of the IPv4 addresses in an Ethernet frame. */
const ADDRESS_OFFSETS = [26, 30];

interface View {
  readonly host: string;
  readonly from: number;
}

async function captureAt({ host, from }: View): Promise<Uint8Array> {
  const packets = await readPackets('test/data/truth/racks.pcap.gz');
  const frames = packets.map((each) => ({ ...each, bytes: each.bytes.subarray(each.start, each.end) }));
  const kept = frames.filter(({ bytes, seconds }) => {
    const time = seconds - truth.startSeconds;
    return time >= from && time < END && ADDRESS_OFFSETS.some((at) => bytes.subarray(at, at + 4).join('.') === host);
  });
  return pcapFile(kept, { linkType: 1 });
}

/** Each clause under "Topics", with its topic and the client or group that it is about. */
function* clausesIn(text: string) {
  let topic = '';
  let user: string | null = null;
  for (const line of /^Topics.*?\n(.*?)\n\n/ms.exec(text)?.[1]?.split('\n') ?? []) {
    const [, label, name = '', clauses] = /^ +(?:(writer|group|reader|in) +)?(?:id )?(\S+).*?(?: {2,}(.*))?$/.exec(line) ?? [];
    if (label === undefined) topic = truth.topicsById[name] ?? name;
    if (label !== 'in') user = label === undefined ? null : name;
    for (const clause of clauses?.split(' · ') ?? []) yield { topic, user, clause };
  }
}

/** The kinds of clauses, each with a test of its numbers. */
function checksOf({ host, from }: View, topic: string, user: string | null): [RegExp, (...numbers: number[]) => boolean][] {
  const inTopic = truth.events.filter((each) => each.topic === topic);
  const own = inTopic.filter(({ client, group }) => user === null || client === user || group === user);
  const captured = (kind: Logged['kind'], margin: number) =>
    own.filter((each) => each.kind === kind && each.hosts.includes(host) && each.time >= from - margin && each.time <= END + margin);
  const isCount = (kind: Logged['kind'], count: number, partition?: number) => {
    const within = (margin: number) => captured(kind, margin).filter((each) => each.partition === (partition ?? each.partition)).length;
    return count >= within(-EDGE) && count <= within(EDGE);
  };
  const writtenBy = (time: number) => inTopic.filter((each) => each.kind === 'write' && each.time <= time);
  const isFetched = ({ partition, offset }: Logged) =>
    own.some((each) => each.kind === 'fetch' && each.partition === partition && each.offset === offset && each.time <= END + EDGE);
  const isCommitted = ({ partition, offset }: Logged) =>
    own.some((each) => each.kind === 'commit' && each.partition === partition && each.offset > offset && each.time <= END);
  const commits = Array.from(groupBy(captured('commit', 0), ({ partition }) => partition).values(), (all) => ({
    first: all[0],
    last: all.at(-1) ?? all[0],
  }));
  const commitRate = sumOf(commits, ({ first, last }) => (last.offset - first.offset) / (last.time - first.time));
  const lag = sumOf(commits, ({ last }) => writtenBy(last.time).filter((each) => each.partition === last.partition).length - last.offset);
  return [
    [/^partition (\d) got (?:≥ )?(\d+)/, (partition, count) => isCount('write', count, partition)],
    [/^partitions 0 and 1 got (?:≥ )?(\d+) and (?:≥ )?(\d+)/, (...counts) => counts.every((count, at) => isCount('write', count, at))],
    [/partition (\d) none$/, (partition) => !writtenBy(END).some((each) => each.partition === partition && each.time >= from)],
    [/^(?:up to )?(\d+) records/, (count) => isCount('write', count)],
    [/^fetched (\d+) records/, (count) => isCount('fetch', count)],
    [/^fetched .* up to the log end$/, () => writtenBy(END - 3).every(isFetched)],
    [/^has not fetched/, () => !writtenBy(END - EDGE).every(isFetched)],
    [/^offsets: ([\d.]+)\/s committed/, (rate) => Math.abs(rate - commitRate) <= 0.25 * commitRate],
    [/^keeps up/, () => writtenBy(END - 15).every(isCommitted)],
    [/^lag (?:\d+ → )?(\d+)/, (value) => Math.abs(value - lag) <= 2],
    [/^no write seen|^its writers are outside/, () => isCount('write', 0)],
    [/^no fetch seen/, () => isCount('fetch', 0)],
    [/^no commit seen|^group not seen/, () => isCount('commit', 0)],
  ];
}

/** The clauses that the logged events can't confirm. Any other clause must have a check. */
const UNCHECKED = /^2 partitions|^1 member seen|distinct keys|per request|^acks=|unconfirmed$|^lag not seen|^progress unknown/;

for (const host of ['10.91.0.11', '10.91.0.12', '10.91.0.21', '10.91.0.22']) {
  for (const from of [-10, 20]) {
    test(`the body of summary agrees with the brokers' logs, captured on ${host} from second ${from}`, async (t) => {
      const path = scratchFile(t, 'view.pcap', await captureAt({ host, from }));
      const { stdout } = await runCli(['summary', '-q', '-f', 'table', '--full', path]);
      const clauses = [...clausesIn(stdout)].filter(({ clause }) => !UNCHECKED.test(clause));
      t.true(clauses.length >= 5, stdout);
      for (const { topic, user, clause } of clauses) {
        const verdicts = checksOf({ host, from }, topic, user).flatMap(([pattern, holds]) => {
          const numbers = pattern.exec(clause)?.slice(1).map(Number);
          return numbers ? holds(...numbers) : [];
        });
        t.deepEqual([...new Set(verdicts)], [true], `${topic}, ${user}: ${clause}`);
      }
    });
  }
}
