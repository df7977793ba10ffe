import test, { type ExecutionContext } from 'ava';
import { alter, apiVersions, captureOf, describeConfigs, type ScriptedConnection } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const read = describeConfigs(0, 'topic:orders', [{ key: 'x', value: '1' }]);
const answered = (server = '10.0.0.1:9092', client = '10.0.0.9:40000'): ScriptedConnection => ({ client, server, script: [read] });
const attempts = (count: number, server: string, syn: 'refused' | 'ignored' = 'refused', host = '10.0.0.9'): ScriptedConnection[] =>
  Array.from({ length: count }, (_, at) => ({ client: `${host}:${41_000 + at}`, server, script: [], syn, closedAt: at }));

/** Standard output and standard error of a run on a terminal, in one line. */
async function outputOf(t: ExecutionContext, connections: readonly ScriptedConnection[], args: readonly string[] = []): Promise<string> {
  const file = scratchFile(t, 'a.pcap', captureOf(...connections));
  const { stdout, stderr } = await runInProcess([...args, '--no-color', file], { columns: 100, rows: 24 });
  return `${stdout} ${stderr}`.replaceAll(/\s+/g, ' ');
}

/** What is said before the suggestion of `summary`; null if it must not be suggested. */
const cases: readonly (readonly [about: string, connections: readonly ScriptedConnection[], says: string | null])[] = [
  ['only refused connections', attempts(3, '10.0.0.1:7000'), '10.0.0.1:7000 refused 3 connections.'],
  ['only ignored connections', attempts(2, '10.0.0.1:9092', 'ignored'), 'No Kafka request was found in its 2 TCP connections.'],
  [
    'refusals and other APIs',
    [{ script: [apiVersions(0, 'a', '1')] }, ...attempts(1, '10.0.0.2:9092')],
    '10.0.0.2:9092 refused 1 connection.',
  ],
  ["refusals on a broker's port", [answered('10.0.0.1:7000'), ...attempts(2, '10.0.0.2:7000')], '10.0.0.2:7000 refused 2 connections.'],
  ['refusals by another service', [answered(), ...attempts(2, '10.0.0.1:5432')], null],
  [
    'a refusal by the other localhost',
    [answered('127.0.0.1:9092', '127.0.0.1:40000'), ...attempts(1, '[::1]:9092', 'refused', '[::1]')],
    null,
  ],
  ['an unanswered request', [{ script: [{ ...read, response: null }] }], '1 request got no response.'],
  ['an unanswered write', [{ script: [alter(0, 'topic:a', [['x', 0, '1']], { response: null })] }], '1 request got no response.'],
  ['a request in flight at the end', [{ script: [{ ...read, response: null }], closedBy: null }], null],
];

for (const [about, connections, says] of cases) {
  test.serial(`the main command ${says === null ? "doesn't point" : 'points'} to summary after ${about}`, async (t) => {
    const output = await outputOf(t, connections);
    const lead = /^.*(?=kafka-dissect summary)/.exec(output)?.[0] ?? null;
    if (says === null) t.is(lead, null);
    else t.true(lead?.includes(says), output);
  });
}

test.serial('--redact replaces a server that refused connections', async (t) => {
  const output = await outputOf(t, [answered(), ...attempts(1, '10.0.0.2:9092')], ['--redact']);
  t.regex(output, /refused 1 connection/);
  t.notRegex(output, /10\.0\.0\.2/);
});
