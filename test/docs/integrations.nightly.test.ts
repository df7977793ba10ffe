import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { linuxTest } from '../helpers/linux.ts';
import { duckdb, testExamples } from './examples.ts';

// Needs its own process: its hooks start a server.

/** In the place of Elasticsearch: takes documents in the bulk form, as its reference describes it, on a socket that only the example knows. */
const elasticsearch = createServer(async (request, response) => {
  const lines = (await text(request)).trimEnd().split('\n');
  const actions = lines.filter((_, index) => index % 2 === 0).map((line) => JSON.parse(line) as { index: object });
  const documents = lines.filter((_, index) => index % 2 === 1).map((line) => JSON.parse(line) as { '@timestamp': string });
  const isTaken =
    request.method === 'POST' &&
    request.url === '/_bulk' &&
    request.headers['content-type'] === 'application/x-ndjson' &&
    documents.every((document) => !Number.isNaN(Date.parse(document['@timestamp'])));
  const items = actions.map(({ index }) => ({ index: { ...index, status: isTaken ? 201 : 400 } }));
  response.end(JSON.stringify({ took: 1, errors: !isTaken, items }));
});
const socket = join(tmpdir(), `kafka-dissect-elasticsearch-${process.pid}`);
test.before(async () => new Promise<void>((resolve) => elasticsearch.listen(socket, resolve)));
test.after.always(() => elasticsearch.close());

testExamples(linuxTest, 'docs/integrations.md', [
  { name: 'jq' },
  { name: 'tshark' },
  { name: 'curl', script: () => `PATH=\${PATH#*:}; exec curl --unix-socket '${socket}' "$@"` },
  duckdb,
]);
