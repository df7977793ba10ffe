import { readFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import test from 'ava';
import { describe, diff, summary, timeline, trace, traffic } from '../../src/index.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';

// Each function loads its code at its first call, so this file calls each only once, and imports nothing of the analysis.

const frames = tcpConversation({ messages: sampleMessages(3) });
const capture = pcapFile(frames);

/** A stream that starts to flow at once, and all that its other destination gets. */
function pipedStream() {
  const stream = new PassThrough().end(capture);
  return { stream, copy: buffer(stream.pipe(new PassThrough())) };
}

for (const call of [summary, describe, timeline, trace, diff]) {
  test(`${call.name} misses no bytes of a piped stream while it loads its code`, async (t) => {
    const { stream, copy } = pipedStream();
    let packets = 0;
    await call([stream, capture], { onSummary: (record) => (packets += record.packets) });

    t.is(packets, 2 * frames.length);
    t.true((await copy).equals(capture));
  });
}

test('a piped stream flows on if the filter is refused after the code was loaded', async (t) => {
  const { stream, copy } = pipedStream();
  await t.throwsAsync(traffic(stream, { filter: { since: 'no time' } }), { name: 'FilterError' });
  t.true((await copy).equals(capture));
});

/** The source files of a bundled file, and of all that it imports statically. */
function sourcesOf(file: string): string[] {
  const path = `dist/bundle/library/${file}`;
  const imported = [...readFileSync(path, 'utf8').matchAll(/^(?:import|export) .*"\.\/(?!rolldown-runtime)(.+)";$/gm)];
  const own = file === 'index.js' ? [] : (JSON.parse(readFileSync(`${path}.map`, 'utf8')) as { sources: string[] }).sources;
  return [...own, ...imported.flatMap(([, each]) => sourcesOf(each as string))];
}

test('importing the package loads dissect, but nothing of the analysis', (t) => {
  const sources = sourcesOf('index.js');
  t.true(sources.some((source) => source.endsWith('src/library/dissect.ts')));
  t.deepEqual(
    sources.filter((source) => source.includes('src/analysis/')),
    [],
  );
});
