// Concatenated files that are too large to be checked before they are read give the same answer as the separate files.

import { gzipSync } from 'node:zlib';
import test from 'ava';
import { dissect, summary, timeline } from '../../src/index.ts';
import { MAX_TIMESTAMP_SCAN_BYTES } from '../../src/limits.ts';
import { Random } from '../bench/random.ts';
import { pcapFile } from '../helpers/packets.ts';
import { opaquePackings, padded } from '../helpers/packings.ts';
import { SEED } from '../helpers/seeded.ts';
import { sweep } from '../helpers/sweep.ts';
import { CASES, recordingOf, withoutPlaces } from './packing-scenarios.ts';

async function analysesOf(inputs: readonly Uint8Array[]) {
  const codes: string[] = [];
  const rows = await summary(inputs, { onDiagnostic: ({ code }) => codes.push(code) });
  return {
    codes: codes.sort(),
    // The notice about clocks names the captures.
    findings: rows.flatMap((row) =>
      row.type === 'finding' ? [[row.code, row.count, row.title.replace(/^The clocks of .* are/, '')]] : [],
    ),
    changes: withoutPlaces((await timeline(inputs)).filter(({ type }) => type === 'history')),
  };
}

function exchangesOf(inputs: readonly Uint8Array[], showCopies = false) {
  return Array.fromAsync(dissect(inputs, { apis: ['DescribeConfigs', 'IncrementalAlterConfigs', 'Metadata'], showCopies }));
}

/** Leaves out the order, and the times, which are those of either host. */
function contentsOf(exchanges: Awaited<ReturnType<typeof exchangesOf>>): string[] {
  return exchanges.map(({ client, correlationId, status }) => `${client} ${correlationId} ${status}`).sort();
}

for (const [index, { name, title, scenario }] of sweep(CASES.entries()))
  test.serial(`${name}: large compressed packings of ${title} give the same exchanges, config changes and findings`, async (t) => {
    const { packets, linkType } = await recordingOf(name);
    const { files: small, without = [] } = scenario(packets, new Random(SEED * CASES.length + index));
    const files = small.with(0, padded(small[0] ?? [], MAX_TIMESTAMP_SCAN_BYTES + 1e6));
    const separate = files.map((each) => pcapFile(each, { linkType }));
    const analyses = await analysesOf(separate);
    const exchanges = await exchangesOf(separate);

    // A proxy's copy is printed if its original is in a part that has not been read yet.
    const copies = new Set(contentsOf((await exchangesOf(separate, true)).filter(({ duplicateOf }) => duplicateOf !== undefined)));

    const members = Buffer.concat(separate.map((bytes) => gzipSync(bytes, { level: 1 })));
    t.deepEqual(await analysesOf([members]), analyses, 'cat *.gz');
    t.deepEqual(withoutPlaces(await exchangesOf([members])), withoutPlaces(exchanges), 'cat *.gz');

    for (const [packing, bytes] of Object.entries(opaquePackings(files, linkType))) {
      if (without.some((start) => packing.startsWith(start))) continue;
      t.deepEqual(await analysesOf([bytes]), analyses, packing);
      const printed = contentsOf(await exchangesOf([bytes]));
      const originalsOf = (contents: readonly string[]) => contents.filter((each) => !copies.has(each));
      t.deepEqual(originalsOf(printed), originalsOf(contentsOf(exchanges)), packing);
      t.is(new Set(printed).size, printed.length, packing);
    }
  });
