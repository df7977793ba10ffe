import { readdirSync } from 'node:fs';
import test from 'ava';
import { RELEASED, RELEASES } from './command-lines.ts';
import { correctionsFor, listedCorrections } from './corrections.ts';

test('a correction applies to its command lines, up to the last release that had the fault', (t) => {
  const corrections = [{ only: '^summary ', path: '^lines$', lastRelease: '64c78e3' }];
  const correctedReleases = (commandLine: string) =>
    RELEASES.filter((release) => correctionsFor(release, commandLine, corrections).length > 0);

  t.deepEqual(correctedReleases('summary a.pcap'), ['794d8b0', '64c78e3']);
  t.deepEqual(correctedReleases('traffic a.pcap'), []);
});

test('every correction names a release', (t) => {
  for (const { only, lastRelease } of listedCorrections) t.true(RELEASES.includes(lastRelease), only);
});

test('the list of releases has all recorded ones', (t) => {
  const files = readdirSync(RELEASED).filter((name) => name.endsWith('.commands.ndjson.gz'));
  t.deepEqual(files.map((name) => name.split('.')[0]).sort(), RELEASES.toSorted());
});
