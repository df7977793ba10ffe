// A program that follows docs/library.md of 3.1.0. It must go on compiling in strict mode, and printing the same.
import { createReadStream, readFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { CaptureError, describe, diff, dissect, FilterError, records, summary, timeline, trace, traffic } from 'kafka-dissect';

const capture = 'captures/incident-orders-retention.pcap.gz';
const retention = { resource: 'topic:orders', key: 'retention.ms' };

const filter = { ...retention, since: '2026-11-29T18:17:00Z' };
for await (const { status, time, clientId, response } of dissect(capture, { filter })) {
  if (status !== 'complete') continue;
  for (const { value } of response.results.flatMap(({ configs }) => configs ?? [])) console.log(time, clientId, value);
}

const tls = 'test/data/tls/tls1.2-franz';
for await (const { apiName, status } of dissect([`${tls}.pcap`], { apis: ['Metadata', 'DescribeConfigs'], keyLogs: [`${tls}.keylog`], redact: 'key' })) {
  console.log(apiName, status);
}

for await (const { topic, partition, offset } of records('captures/incident-max-message-bytes.pcap.gz', { showRecords: true })) {
  console.log(topic, partition, offset);
  break;
}

const warnings = new Set<string>();
const upload = createReadStream(capture).pipe(new PassThrough());
for (const row of await summary(upload, { signal: AbortSignal.timeout(600_000), onDiagnostic: ({ code }) => warnings.add(code) })) {
  if (row.type === 'finding' && row.code === 'retention-cut') console.log(row.firstTime, typeof row.text, typeof row.advice);
}
console.log(['sensitive-value-exposed', 'not-kafka', 'frame-incomplete', 'tcp-gap'].filter((code) => warnings.has(code)));

for (const row of await timeline(readFileSync(capture), { filter: retention })) {
  if (row.type === 'change') console.log(row.from.value, row.to.value, row.by.map(({ clientId }) => clientId).join());
}

const sides = { filter: retention, left: '@2026-11-29T18:14:30Z', right: '@2026-11-29T18:16:00Z' };
for (const row of await diff({ name: 'incident', stream: createReadStream(capture) }, sides)) console.log(row.key, row.left?.value, row.right?.value);

for (const row of await diff(capture, { left: 'topic:or*', right: 'topic:pay*', onUnseen() {} })) {
  if (row.type === 'unpaired') console.log(row.resourceName, row.isPartnerMissing);
}

await timeline('captures/kafka4.1-tls1.3.pcap', { onUnseen: ({ reason }) => console.log(reason) });

const encrypted = ['captures/kafka4.1-tls1.3.pcap', 'captures/kafka4.1-tls1.3.pcap'];
await diff(encrypted).catch((error) => console.log(error instanceof FilterError));

const proxied = 'test/data/answers/places/compose-healthy.pcap.gz';
for await (const { number, duplicateOf } of dissect(proxied, { showCopies: true })) console.log(number, duplicateOf !== undefined);

console.log((await describe(capture, { filter: { topic: 'orders' } })).some(({ type }) => type === 'partition'));
console.log((await trace(capture, { filter: { clientId: 'kminion' } })).some(({ type }) => type === 'step'));
console.log((await traffic(capture)).some(({ type }) => type === 'topic'));

await summary('no-such-capture.pcap').catch((error) => console.log(error instanceof CaptureError && error.problem));
await summary(capture, { filter: { since: 'no time' } }).catch((error) => console.log(error instanceof FilterError));
await summary(capture, JSON.parse('{ "showSecrets": "false" }')).catch((error) => console.log(error instanceof TypeError));
