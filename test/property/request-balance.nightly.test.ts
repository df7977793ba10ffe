import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ignoreDiagnostics } from '../../src/diagnostics.ts';
import { Dissection } from '../../src/dissection/dissection.ts';
import { MAX_FRAME_BYTES } from '../../src/limits.ts';
import type { DecodedExchange } from '../../src/pipeline/kafka/decoded-exchange.ts';

const captures = ['captures', 'test/data']
  .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
  .filter((path) => /\.pcap(ng)?(\.gz|\.zst)?$/.test(path))
  .sort();

test('each request of each capture is in exactly one exchange', async (t) => {
  const unbalanced: string[] = [];
  let allRequests = 0;

  for (const capture of captures) {
    const places: string[] = [];
    const exchange = ({ exchange: { connection, request } }: DecodedExchange) => {
      if (request !== null) places.push(`${connection.stream} ${request.first.number} ${request.streamOffset}`);
    };
    const dissection = new Dissection(
      { captures: [capture], apis: 'all', showsCopies: true, maxFrameBytes: MAX_FRAME_BYTES },
      { exchange },
      ignoreDiagnostics,
    );
    await dissection.run();

    const { requests } = dissection.totals.frames;
    const distinct = new Set(places).size;
    allRequests += requests;
    if (places.length !== requests || distinct !== requests)
      unbalanced.push(`${capture}: ${requests} requests, and ${places.length} exchanges of ${distinct} requests`);
  }

  t.deepEqual(unbalanced, []);
  t.true(allRequests > 0);
});
