import test from 'ava';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { repeated, scripted } from '../helpers/tcp-script.ts';
import { exchanges, lostSegment } from '../helpers/tcp-situations.ts';
import { pageOf as writtenPage } from './incident.ts';

const CUT = 'captures/network-cut-tls-headers.pcap.gz';
const pageOf = async (...words: string[]) => (await runCli(['report', ...words, CUT])).stdout;

test('without keys the page has the fault of a path, and bytes by client host', async (t) => {
  const page = await pageOf();
  t.true(page.includes('no fault seen from 10:22:02, cut from 10:22:07, no fault seen from 10:22:21'));
  t.true(page.includes('10.40.74.34'));
});

test('the page of a sound path has no fault', async (t) => {
  t.true((await pageOf('--client', '10.40.74.34')).includes('"no fault seen from 10:22:02"'));
});

test('a redacted page names no host', async (t) => {
  const page = await pageOf('--redact');
  t.deepEqual([page.includes('cut from'), page.includes('10.40.')], [true, false]);
});

test('a fault is red only where it did harm', async (t) => {
  const toneOfLoss = async (repairMillis: number) => {
    const input = scripted([...exchanges(12), ...repeated(5, 1000, (at) => lostSegment(1000 + at, repairMillis))]);
    return /class="band (down|notice)"/.exec((await spawnCli(['report', '-'], { input })).stdout)?.[1];
  };
  t.deepEqual([await toneOfLoss(120), await toneOfLoss(300)], ['notice', 'down']);
});

test('the lane of a lossy path says how many segments were retransmitted', async (t) => {
  const input = scripted([...exchanges(12), ...repeated(5, 1000, (at) => lostSegment(1000 + at, 300))]);
  t.true((await spawnCli(['report', '-'], { input })).stdout.includes('>loss: 5 segments retransmitted<'));
});

test("the network lane of a slow follower has its round trip beside another follower's", async (t) => {
  const { report } = await writtenPage('test/data/findings/one-follower-holds-the-acks.pcap.gz');
  t.like(report.network, { length: 1, 0: { name: '10.77.0.13' } });
  t.deepEqual(
    report.network[0]?.bands.filter(({ tone }) => tone === 'down').map(({ text }) => text),
    ['follower 3: round trip 401 ms, confirms after 404 ms; follower 1: round trip 0.11 ms, confirms after 1 ms'],
  );
});
