import { appendFileSync, existsSync, mkdirSync, readFileSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { QUICK_JAVA, whyMissing } from '../helpers/maven.ts';
import { cliPath, runScript } from '../helpers/run-cli.ts';
import { examplesOf, shows } from './console.ts';
import { duckdb, testExamples } from './examples.ts';

// Needs its own process: it changes the environment.

const PAGE = 'docs/fleet/README.md';
const missingForTable = whyMissing('jq') ?? whyMissing('python3');
const missingForSpark = missingForTable ?? whyMissing('java') ?? whyMissing('spark-submit');
let folder = '';
// Else Spark listens at an address of the machine, and fails where its name has none.
process.env['SPARK_LOCAL_IP'] = '127.0.0.1';
process.env['SPARK_SUBMIT_OPTS'] ??= QUICK_JAVA.join(' ');

/** The command; the first time that Spark runs it on later captures, it kills Spark's process for the task after some lines. */
const killingOnce = `
run() { '${process.execPath}' '${cliPath}' "$@"; }
case "$*" in *--since*) if mkdir killed 2> /dev/null; then run "$@" | head -n 20; kill -9 $PPID; exit; fi ;; esac
run "$@"`;

testExamples(
  linuxTest,
  PAGE,
  [
    { ...duckdb, whyMissing: () => missingForTable },
    { name: 'spark-submit', whyMissing: () => missingForSpark },
    { name: 'cluster.db', whyMissing: () => missingForSpark },
    { name: 'kafka-dissect', whyMissing: () => missingForTable, script: () => killingOnce },
  ],
  (made) => {
    folder = made;
    symlinkSync(resolve('docs/fleet/spark_job.py'), join(folder, 'spark_job.py'));
    rotate(gunzipSync(readFileSync('captures/incident-orders-retention.pcap.gz')), join(folder, 'hosts', 'broker-1'), 40);
    const last = rotate(readFileSync('captures/kafka4.2-java-sasl-reauth-v4.pcap'), join(folder, 'hosts', 'broker-2'), 3);
    truncateSync(last, statSync(last).size - 1);
  },
);

const declare = missingForSpark === null ? linuxTest.serial : test.skip;
const why = missingForSpark === null ? '' : ` (skipped: ${missingForSpark})`;
declare(`Spark makes the table that one run over the captures of each host makes, though a task was killed${why}`, async (t) => {
  t.true(existsSync(join(folder, 'killed')));
  // Numbers of exchanges and connections, and offsets in these, count from where a run begins. It may begin after a login.
  const exchanges = (database: string) => `(SELECT * EXCLUDE (number, stream, principal) REPLACE (
    json_merge_patch(requestFrame, '{"streamOffset": null}') AS requestFrame,
    json_merge_patch(responseFrame, '{"streamOffset": null}') AS responseFrame) FROM ${database}.fleet WHERE type = 'exchange')`;
  const [one, many] = [exchanges('fleet'), exchanges('cluster')];
  const query = `ATTACH 'cluster.db'; SELECT 'only in one: ' || count(*) FROM ((${one} EXCEPT ALL ${many}) UNION ALL (${many} EXCEPT ALL ${one}))`;
  t.is(await printedBy('duckdb fleet.db -csv -noheader -c "$QUERY"', { QUERY: query }), 'only in one: 0');
  const principals = `ATTACH 'cluster.db'; SELECT count(*) FILTER (task.principal IS DISTINCT FROM whole.principal), count(*) > 0
    FROM cluster.fleet task JOIN fleet.fleet whole USING (id, capture) WHERE task.principal IS NOT NULL`;
  t.is(await printedBy('duckdb fleet.db -csv -noheader -c "$QUERY"', { QUERY: principals }), '0,true', 'a known principal is the same');
});

declare(`Spark's table answers all questions as the other does${why}`, async (t) => {
  const questions = examplesOf(readFileSync(PAGE, 'utf8')).filter(({ command }) => command.startsWith('duckdb fleet.db -csv'));
  t.true(questions.length > 0);
  for (const { command, shown } of questions) {
    const answer = await printedBy(command.replace('fleet.db', 'cluster.db'));
    t.true(shows(shown, answer.split('\n')), answer);
  }
});

/** What a script prints where the page's examples ran, or its complaint. */
async function printedBy(script: string, environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const path = `${folder}${delimiter}${process.env['PATH'] ?? ''}`;
  const { stdout, stderr } = await runScript(script, { ...environment, PATH: path }, folder);
  return (stdout + stderr).trim();
}

/** Cuts a classic capture as `tcpdump -G` does, into files named by their start; the path of the last. */
function rotate(capture: Buffer, host: string, seconds: number): string {
  mkdirSync(host, { recursive: true });
  let file = '';
  let next = 0;
  for (let start = 24, end = 0; start < capture.length; start = end) {
    const time = capture.readUInt32LE(start);
    end = start + 16 + capture.readUInt32LE(start + 8);
    if (time >= next) {
      next = time + seconds;
      file = join(host, `${new Date(time * 1000).toISOString().slice(0, 19)}.pcap`);
      writeFileSync(file, capture.subarray(0, 24));
    }
    appendFileSync(file, capture.subarray(start, end));
  }
  return file;
}
