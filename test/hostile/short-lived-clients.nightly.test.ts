import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { printCrowd, readCrowd } from '../helpers/crowd.ts';
import { Flag } from '../helpers/packets.ts';
import { scratchFolder } from '../helpers/scratch.ts';
import { jobRun, MAILER_CONNECTIONS, producerRun, type Run, SECONDS, uuid, withShortLivedClients } from './short-lived-clients.ts';

/** It has room for about 2,000 ended connections and 3,000 clients. */
const HEAP_MIB = 96;
const RATE = 15;
const RUNS = RATE * SECONDS;
const FIRST_SECOND = /^2023-11-14T22:13:20\./;

const probeRun: Run = (capture) => capture.link(100).open().close();
const uuidRun = producerRun((index) => `web-${uuid(index)}`);

const rowsOf = (t: ExecutionContext, words: readonly string[], run: Run, rate = RATE) =>
  readCrowd(t, words, withShortLivedClients(rate, run), HEAP_MIB);

/** Asserts that the limit is reported unless only health checks reached it, and that both incidents are found nevertheless. */
async function summaryOf(t: ExecutionContext, run: Run, rate = RATE) {
  const rows = await rowsOf(t, ['summary'], run, rate);
  const finding = (wanted: string) => rows.find(({ code }) => code === wanted);
  if (run === probeRun) t.is(finding('capture-incomplete'), undefined);
  else t.regex(finding('capture-incomplete').title, /exceeds a limit/);
  t.regex(finding('consumer-stopped').text, /"billing".* from offset 3,?000 .*"reader" stayed/);
  t.regex(finding('connection-churn').text, /10\.1\.0\.3\b/);
  return { rows, finding };
}

test.serial('health checks beyond the limit keep their count and their start', async (t) => {
  const { finding } = await summaryOf(t, probeRun);
  t.is(finding('health-checks').count, RUNS);
  t.regex(finding('health-checks').title, /opened 6,000 empty/);
  t.regex(finding('health-checks').firstTime, FIRST_SECOND);
  t.is(finding('connection-churn').count, MAILER_CONNECTIONS);
});

test.serial('refused connections beyond the limit keep their count and their start', async (t) => {
  const { finding } = await summaryOf(t, (capture) =>
    capture
      .link(100)
      .packet(0, Flag.syn)
      .packet(1, Flag.rst | Flag.ack),
  );
  t.is(finding('connection-refused').count, RUNS);
  t.regex(finding('connection-refused').firstTime, FIRST_SECOND);
});

test.serial('a page counts the dropped connections of its time window', async (t) => {
  const words = ['describe', '-f', 'table', '--client', '10.1.0.100', '--since', '+50s', '--until', '+150s'];
  t.regex(await printCrowd(t, words, withShortLivedClients(RATE, probeRun), HEAP_MIB), /:9092\)? +1,500 +1,500 +1,500\n/);
});

test.serial('a trace gives a lower bound for connections beyond the limit', async (t) => {
  const rows = await rowsOf(t, ['trace', '--client', '10.1.0.100'], probeRun);
  t.regex(rows[0].text, /closed at least [\d,]+ connections/);
});

test.serial('connections of ever new hosts beyond the limit give a lower bound, and keep their start', async (t) => {
  const { finding } = await summaryOf(t, (capture, index) =>
    capture
      .link(100 + index)
      .packet(0, Flag.syn)
      .packet(1, Flag.rst | Flag.ack),
  );
  t.regex(finding('connection-refused').text, /at least [\d,]+ connections/i);
  t.regex(finding('connection-refused').firstTime, FIRST_SECOND);
});

test.serial('client ids that exceed the heap are folded, and their totals stay exact', async (t) => {
  const { rows, finding } = await summaryOf(t, uuidRun);
  t.is(finding('connection-churn').count, RUNS + MAILER_CONNECTIONS);
  t.regex(finding('connection-churn').text, /web-\* \(at least [\d,]+ ids\)/);
  t.is(rows.find(({ type, topic }) => type === 'topic' && topic === 'clicks').records, RUNS + MAILER_CONNECTIONS);
});

test.serial('no client id is folded while the heap has room', async (t) => {
  const rows = await readCrowd(t, ['traffic', '--strict', '--rows', 'flow'], withShortLivedClients(RATE, uuidRun), 1024);
  t.is(rows.filter(({ clientId }) => clientId?.startsWith('web-0')).length, RUNS);
});

for (const command of ['summary', 'describe'])
  test.serial(`${command} does not fold a selected client id`, async (t) => {
    const clientId = `web-${uuid(RUNS - 1000)}`;
    const [profile] = await rowsOf(t, [command, '--rows', 'profile', '--client-id', clientId], uuidRun);
    t.like(profile, { clientId });
  });

test.serial("client ids that can't be folded don't displace the running clients", async (t) => {
  const { finding } = await summaryOf(
    t,
    producerRun((index) => `web${index}`),
  );
  t.is(finding('connection-churn').count, RUNS + MAILER_CONNECTIONS);
  t.regex(finding('connection-churn').firstTime, FIRST_SECOND);
});

test.serial("a group and a topic for each run don't displace the running group", async (t) => {
  const { rows } = await summaryOf(t, jobRun, 3);
  const records = (name: string) => rows.find(({ type, topic }) => type === 'topic' && topic === name).records;
  t.deepEqual([records('orders'), records('clicks')], [10 * SECONDS, MAILER_CONNECTIONS]);
});

test.serial('each analysis of a group and a topic for each run fits into 128 MiB', async (t) => {
  const capture = [...withShortLivedClients(8, jobRun)];
  const report = ['report', '-o', join(scratchFolder(t), 'report.html')];
  for (const words of [['describe', '-f', 'table'], ['traffic', '-f', 'table'], ['trace'], report])
    await printCrowd(t, words, capture, 128);
});
