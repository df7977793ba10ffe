import { mock } from 'node:test';
import test, { type ExecutionContext } from 'ava';
import { newestFindingRows } from '../../../../src/analysis/queries/traffic/newest-findings.ts';
import { loginWanted } from '../../../../src/analysis/rules/access/login-wanted.ts';
import { captureInputs } from '../../../../src/base/platform/given-capture.ts';
import { ExitCode } from '../../../../src/cli/exit-code.ts';
import { describe, summary } from '../../../../src/index.ts';
import { answerRows } from '../../../../src/library/answer.ts';
import { summaryAnswer } from '../../../../src/library/summary.ts';
import { literal } from '../../../../src/wording/message.ts';
import { runInProcess } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { incident, manyTopics, unpackPage } from '../../../report/incident.ts';
import { wordingFaults } from '../wording.ts';

const TITLE = 'Findings may be missing: the check for login-wanted failed';

function fail(): never {
  throw new TypeError('no such topic:\npayroll');
}

/** AVA's hooks would also apply to the other files that share this process. */
function testWithFailingRule(title: string, body: (t: ExecutionContext) => Promise<unknown>): void {
  test.serial(title, async (t) => {
    mock.method(loginWanted, 'find', fail);
    t.teardown(() => mock.restoreAll());
    await body(t);
  });
}

/** Runs a command on a terminal, and checks that it reports the internal error. */
async function failedRun(t: ExecutionContext, line: string, capture = incident()) {
  const terminal = line === 'report' ? null : { columns: 200, rows: 50 };
  const { code, stdout, stderr } = await runInProcess([...line.split(' '), '-q', scratchFile(t, 'a.pcap', capture)], terminal);
  t.is(code, ExitCode.internal);
  t.regex(stderr.toString(), /internal error in the check for login-wanted.*\n {4}at .*This is a bug/s);
  return { stdout: stdout.toString(), stderr: stderr.toString() };
}

for (const line of [
  'summary',
  'summary -f ndjson',
  'summary -f csv',
  'summary --client-id uploader --since +10s',
  'describe',
  'describe documents',
  'describe -f ndjson',
  'report',
]) {
  testWithFailingRule(`if a rule throws, "${line}" names it beside the other findings`, async (t) => {
    const { stdout } = await failedRun(t, line);
    const text = line === 'report' ? JSON.stringify(unpackPage(stdout).report.findings) : stdout;
    t.true(text.includes(TITLE), text);
    t.regex(text, /MESSAGE_TOO_LARGE/);
  });
}

for (const [line, row] of Object.entries({ 'summary --rows api': /Produce/, 'timeline --key max.message.bytes': /max\.message\.bytes/ })) {
  testWithFailingRule(`if a rule throws, "${line}" prints its rows`, async (t) => t.regex((await failedRun(t, line)).stdout, row));
}

for (const line of ['summary', 'describe', 'describe topic t0', 'report']) {
  testWithFailingRule(`if a rule throws, "${line}" does not say that the checks found nothing`, async (t) => {
    const { stdout } = await failedRun(t, line, manyTopics(2));
    const text = /<main id="app">.*<\/main>/s.exec(stdout)?.[0] ?? stdout;
    t.true(text.includes(TITLE), text);
    t.notRegex(text, /no known problem|no problem|none, which/);
  });
}

testWithFailingRule("--redact hides the message of a rule's error", async (t) => {
  t.regex((await failedRun(t, 'summary')).stderr, /payroll/);
  const { stdout, stderr } = await failedRun(t, 'summary --redact');
  t.true(stdout.includes(TITLE));
  t.notRegex(stdout + stderr, /payroll/);
});

testWithFailingRule('if a rule cannot sum up its findings, they are still printed', async (t) => {
  const findingOn = (host: string) => ({
    title: literal('a login is needed'),
    text: [],
    about: { hosts: [host] },
    count: 1,
    first: null,
    last: null,
    evidence: null,
  });
  mock.restoreAll();
  mock.method(loginWanted, 'find', () => ['10.0.0.7', '10.0.0.8'].map(findingOn));
  mock.method(loginWanted as Required<typeof loginWanted>, 'sumUp', fail);
  t.regex((await failedRun(t, 'summary')).stdout, /A login is needed \(similar findings for/);
});

for (const [name, read] of Object.entries({ summary, describe })) {
  testWithFailingRule(`if a rule throws, ${name}() returns all other rows and a finding that names it`, async (t) => {
    const rows = await read(incident());
    const failed = rows.flatMap((row) => (row.type === 'finding' && row.code === 'check-failed' ? row : []));
    t.like(failed, [{ title: TITLE }]);
    t.deepEqual(failed.flatMap(wordingFaults), []);
    mock.restoreAll();
    t.is(rows.length, (await read(incident())).length + 1);
  });
}

testWithFailingRule('the live view of traffic lists a failed check before the newest findings', async (t) => {
  const answer = summaryAnswer(['-'], {});
  await answerRows(captureInputs(incident()), {}, answer);
  t.is(newestFindingRows(answer.scope)[0]?.title, TITLE);
});
