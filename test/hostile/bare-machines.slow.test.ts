import { readFileSync } from 'node:fs';
import { linuxTest } from '../helpers/linux.ts';
import { withVersionPlaceholder } from '../helpers/provenance.ts';
import { cliPath, runScript } from '../helpers/run-cli.ts';

const CAPTURE = 'captures/kafka2.8-franz-v4.pcap';
const WORDS = `--format ndjson --events --quiet ${CAPTURE}`;

/** What a machine or its owner may have taken away, each of which leaves the sums of segments to JavaScript. */
const machines: readonly (readonly [string, string])[] = [
  ['without a compiler', `'${process.execPath}' --jitless '${cliPath}' ${WORDS} 2> /dev/null`],
  ['whose processor has no vectors for WebAssembly', `'${process.execPath}' --no-enable-sse4-1 '${cliPath}' ${WORDS} 2> /dev/null`],
  ['with 16 GB of addresses', `ulimit -v 16000000; kafka_dissect ${WORDS}`],
];

for (const [name, script] of machines) {
  linuxTest(`on a machine ${name} the same is printed`, async (t) => {
    const { stdout, stderr } = await runScript(script);
    t.is(withVersionPlaceholder(stdout), readFileSync(`test/golden/${CAPTURE}.ndjson`, 'utf8'), stderr);
  });
}
