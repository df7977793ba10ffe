// Checks the main job on any system, after `npm ci`. The workflow runs this on macOS and Windows, and .ci/run on Linux.
// It needs bash and cat, which on Windows come with Git. The last line counts; the exit code is 1 if a check failed.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const COMMAND = 'node bin/kafka-dissect.js';
const CAPTURE = 'captures/kafka2.8-franz-v4.pcap';
const COMPRESSED = 'captures/incident-max-message-bytes.pcap.gz';

/** Returns the standard output, and throws unless the exit code is 0. */
function run(commandLine, options = {}) {
  return execSync(commandLine, { shell: 'bash', encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 1 << 26, ...options });
}

const linesOf = (text) => text.trimEnd().split('\n');

function assertCompleteExchanges(ndjson, count) {
  const statuses = linesOf(ndjson).map((line) => JSON.parse(line).status);
  assert.deepEqual(statuses, Array(count).fill('complete'));
}

function assertGoldenOutput() {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const golden = readFileSync(`test/golden/${CAPTURE}.ndjson`, 'utf8').replace('"version":"VERSION"', `"version":"${version}"`);
  assert.deepEqual(linesOf(run(`${COMMAND} --format ndjson --events --quiet ${CAPTURE}`)), linesOf(golden));
}

/** A runner has no terminal, so Node is told that stdout is one. The pager numbers the lines. */
function assertPaging() {
  const env = { ...process.env, PAGER: 'cat -n', TERM: 'xterm', NODE_OPTIONS: '--import data:text/javascript,process.stdout.isTTY=true' };
  const lines = linesOf(run(`${COMMAND} --format tree --no-color ${CAPTURE}`, { env }));
  assert.ok(lines.length > 24, `only ${lines.length} lines`);
  for (const line of lines) assert.match(line, /^ *\d+(\t|$)/);
}

const checks = {
  "the README's first command": () => assertCompleteExchanges(run(`npx kafka-dissect ${COMPRESSED}`), 4),
  'a file gives the golden output': assertGoldenOutput,
  'a pipe gives all exchanges': () => assertCompleteExchanges(run(`cat ${COMPRESSED} | ${COMMAND} -`), 4),
  'a pipe is read without -': () => assertCompleteExchanges(run(`cat ${CAPTURE} | ${COMMAND} --strict`), 8),
  'long output goes through the pager': assertPaging,
};
if (process.platform === 'win32') {
  checks['a pipe of cmd.exe is read without -'] = () =>
    assertCompleteExchanges(run(`type ${CAPTURE.replace('/', '\\')} | ${COMMAND} --strict`, { shell: 'cmd.exe' }), 8);
}

let failed = 0;
for (const [name, check] of Object.entries(checks)) {
  try {
    check();
    console.log(`ok: ${name}`);
  } catch (error) {
    console.log(`FAILED: ${name}\n${error.message}`);
    failed++;
  }
}
console.log(`${Object.keys(checks).length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
