import { createHash } from 'node:crypto';
import test from 'ava';
import { ChartActivity, OTHERS } from '../../src/analysis/model/traffic/activity.ts';
import { sumOf } from '../../src/base/collections.ts';
import { observe } from '../../src/library/reading.ts';
import {
  MAX_CHART_SERIES,
  MAX_REPORT_BYTES,
  MAX_REPORT_EXCHANGES,
  MAX_REPORT_FRAME_BYTES,
  MAX_REPORT_POOL_BYTES,
  MAX_REPORT_ROWS,
  MAX_REPORT_SUBJECT_TEXT,
} from '../../src/limits.ts';
import { ExchangeSample } from '../../src/output/report/exchange-sample.ts';
import type { DecodedExchange } from '../../src/pipeline/kafka/decoded-exchange.ts';
import type { Exchange } from '../../src/pipeline/kafka/exchange.ts';
import { packetKey } from '../../src/wording/report.ts';
import { connectionOnPort, heartbeat, range } from '../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs } from '../helpers/lab.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { captureFile, pageOf, proofOf, removeCaptures, viewOf } from '../report/incident.ts';
import { exchangeOf, requestFrame } from './exchanges.ts';

test.after.always(removeCaptures);

const TEXT_BYTES = 30_000;
/** Text that doesn't compress. */
const noise = (seed: number, length = TEXT_BYTES) =>
  createHash('shake128', { outputLength: length * 0.75 })
    .update(String(seed))
    .digest('base64');

test('beyond MAX_REPORT_EXCHANGES the common exchanges are thinned out evenly, and the rare one and the proof stay', (t) => {
  const sample = new ExchangeSample();
  const common = exchangeOf();
  const { first, request } = common.exchange;
  const at = (number: number) => ({ ...first, number: 100 + number });
  const add = (id: number) =>
    sample.exchange({
      ...common,
      exchange: { ...common.exchange, correlationId: id, first: at(id), request: request && { ...request, first: at(id) } },
    });
  const proofs = [1, 2, 3, 4, 5, 6];
  sample.prove(proofs.map((id) => ({ text: [], at: at(id) })));
  range(MAX_REPORT_EXCHANGES).forEach(add);
  t.is(sample.all().length, MAX_REPORT_EXCHANGES);
  sample.exchange(exchangeOf({ response: null, reason: 'connection-reset' }));
  const ids = sample.all().map(({ line }) => line.correlationId);
  t.is(sample.all().filter(({ frames }) => frames.length === 1).length, 1);
  t.true(proofs.every((id) => ids.includes(id)));
  for (const isIn of [(id: number) => id < MAX_REPORT_EXCHANGES / 2, (id: number) => id % 2 === 0]) {
    t.true(Math.abs(ids.filter(isIn).length - MAX_REPORT_EXCHANGES / 4) < 20);
  }
});

test('beyond MAX_REPORT_POOL_BYTES exchanges are thinned out, but equal frames count once', (t) => {
  const count = Math.ceil(MAX_REPORT_POOL_BYTES / TEXT_BYTES);
  const kept = (nameOf: (index: number) => string) => {
    const sample = new ExchangeSample();
    for (const index of range(count)) {
      const resources = [{ resourceType: 2, resourceName: nameOf(index).padEnd(TEXT_BYTES), configurationKeys: null }];
      sample.exchange(exchangeOf({ request: requestFrame(4, { resources, includeSynonyms: false, includeDocumentation: false }) }));
    }
    return sample.all().length;
  };
  t.is(
    kept(() => 'same'),
    count,
  );
  t.true(Math.abs(kept(String) - count / 2) < 5);
});

test('a frame is cut at MAX_REPORT_FRAME_BYTES, and its tree says so', async (t) => {
  const configs = range(Math.ceil(MAX_REPORT_FRAME_BYTES / TEXT_BYTES)).map((index) => ({
    key: `k${index}`,
    value: 'x'.repeat(TEXT_BYTES),
  }));
  const page = await pageOf(captureFile(captureOf(connectionOnPort('ui', 1, describeConfigs(0, 'topic:a', configs)))));
  const { bytes, rows } = viewOf(page, page.report.exchanges[0], 'response');
  t.is(bytes.length, MAX_REPORT_FRAME_BYTES);
  t.regex(rows.at(-1)?.error ?? '', /too large for this report/);
});

test('a response that is too large to decode whole is redacted all the same', async (t) => {
  const configs = range(300).map((index) => ({ key: `k${index}`, value: 'customer'.padEnd(TEXT_BYTES) }));
  const { everything, report } = await pageOf(
    '--redact',
    captureFile(captureOf(connectionOnPort('ui', 1, describeConfigs(0, 'topic:a', configs)))),
  );
  t.false(everything.includes('customer'));
  t.is(report.exchanges[0]?.result, '9.0 MB');
});

test('a page stays below MAX_REPORT_BYTES, says what it left out, and keeps its proofs', async (t) => {
  const reads = range(Math.ceil(MAX_REPORT_BYTES / TEXT_BYTES)).map((at) =>
    describeConfigs(at, `topic:t${at}`, [{ key: 'k', value: noise(at) }]),
  );
  const { html, report } = await pageOf(
    captureFile(captureOf(connectionOnPort('ui', 1, reads), connectionOnPort('ops', 2, alter(9, 'topic:a', [['retention.ms', 0, '1']])))),
  );
  t.true(Buffer.byteLength(html) <= MAX_REPORT_BYTES);
  t.true(html.includes(`left out to keep this report small: ${reads.length + 1 - report.exchanges.length} exchanges`));
  t.is(proofOf(report, report.marks[0])?.clientId, 'ops');
});

test('pages that would exceed MAX_REPORT_BYTES are left out, the last ones first', async (t) => {
  // The keys repeat, to fit into the model, but only beyond the 32 KiB window of gzip.
  const configsOf = (topic: number) =>
    range(20).map((index) => ({ key: noise(-1 - 20 * (topic % 4) - index, 900), value: noise(20 * topic + index, 240), source: 1 }));
  const reads = range(300).map((at) => describeConfigs(at, `topic:t${at}`, configsOf(at)));
  const { html, report } = await pageOf(captureFile(captureOf(connectionOnPort('ui', 1, reads))));
  t.true(Buffer.byteLength(html) <= MAX_REPORT_BYTES);
  const size = sumOf(report.pages, ({ content }) => content?.length ?? 0);
  t.true(size > 0 && size < 0.9 * MAX_REPORT_SUBJECT_TEXT, String(size));
  t.regex(html, /no room for the pages of \d+ names/);
});

test('the second pass has the names of topic ids, and skips the exchanges of other APIs too', async (t) => {
  const beats = range(MAX_REPORT_EXCHANGES + 500).map((at) => heartbeat(at / 100));
  const file = captureFile(captureOf(connectionOnPort('c', 1, beats)));
  const sample = new ExchangeSample();
  await observe([file], {}, { apis: 'all', exchanges: { exchange: (decoded) => sample.preview(decoded) } });
  sample.prove([]);
  const names: (string | null | undefined)[] = [];
  const exchange = ({ context }: DecodedExchange) => void names.push(context?.topics.get('id'));
  const topicNames = new Map([['id', 'orders']]);
  await observe([file], {}, { apis: 'all', exchanges: { exchange }, topicNames, skips: (first, apiKey) => sample.skips(first, apiKey) });
  t.true(names.length < 0.6 * beats.length);
  t.is(names[0], 'orders');
});

test('topics and changes beyond MAX_REPORT_ROWS are counted', async (t) => {
  const script = range(MAX_REPORT_ROWS + 1).flatMap((at) => [
    produce(at, { [`t${at}-0`]: { records: [batch(at === 7 ? 1 : 2)] } }),
    alter(at + 0.5, 'topic:a', [['segment.jitter.ms', 0, String(at)]]),
  ]);
  const { report } = await pageOf(captureFile(captureOf(connectionOnPort('app', 1, script))));
  t.like(report.omitted, { topic: 1, change: 1 });
  t.false(report.topics.some(({ name }) => name === 't7'));
});

test('series beyond MAX_CHART_SERIES are counted together', (t) => {
  const { errorsByCode } = new ChartActivity();
  for (const code of [...range(MAX_CHART_SERIES + 3), 0]) errorsByCode.ensure(code).add(0, 1, 0);
  t.is(errorsByCode.get(OTHERS)?.buckets()[0]?.records, 3);
});

test('the sample of a file, which the first pass chooses, is that of a single pass', async (t) => {
  const writes = range(MAX_REPORT_EXCHANGES + 500).map((at) => produce(at / 100, { 'a-0': { records: [batch(1)] } }));
  const file = captureFile(captureOf(connectionOnPort('p', 1, writes)));
  const sample = new ExchangeSample();
  await observe([file], {}, { apis: 'all', exchanges: sample });
  const { report } = await pageOf(file);
  t.is(report.exchangeCount, writes.length);
  t.true(report.exchanges.length < MAX_REPORT_EXCHANGES);
  t.deepEqual(
    report.exchanges.map(({ id }) => id),
    sample.all().map(({ line }) => line.id),
  );
});

test('the second pass skips a Produce unless it is sampled, or one of its packets may be a proof', async (t) => {
  const writes = range(MAX_REPORT_EXCHANGES + 500).map((at) => produce(at / 100, { 'a-0': { records: [batch(1)] } }, { takes: 0.005 }));
  const file = captureFile(captureOf(connectionOnPort('p', 1, writes)));
  const sample = new ExchangeSample();
  const all: Exchange[] = [];
  const preview = (decoded: DecodedExchange) => {
    // The response of one exchange is in the next file of a rotated capture.
    const { request, response } = decoded.exchange;
    const last = response?.last && { ...response.last, ...(all.length === 5001 && { capture: 1, number: 1 }) };
    all.push({ ...decoded.exchange, request, response: response && { ...response, last: last ?? null } });
    sample.preview({ ...decoded, exchange: all.at(-1) as Exchange });
  };
  await observe([file], {}, { apis: 'all', exchanges: { exchange: preview } });
  sample.prove([]);
  const skipped = all.filter(({ first, apiKey }) => sample.skips(first, apiKey));
  t.true(skipped.length > MAX_REPORT_EXCHANGES / 3);
  t.false(skipped.includes(all[5001] as Exchange));

  const cited = skipped[100] as Exchange;
  sample.prove([{ at: cited.response?.last ?? null }]);
  await observe([file], {}, { apis: 'all', exchanges: sample, skips: (first, apiKey) => sample.skips(first, apiKey) });
  t.is([...sample.proofs.values()][0]?.packets.split(',')[0], packetKey(cited.first));
  t.true(skipped.filter(({ first, apiKey }) => !sample.skips(first, apiKey)).length <= 2);
});
