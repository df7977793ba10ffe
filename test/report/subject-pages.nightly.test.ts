import { readFileSync } from 'node:fs';
import test from 'ava';
import { sumOf } from '../../src/base/collections.ts';
import { countText } from '../../src/base/text/quantities.ts';
import { summary } from '../../src/index.ts';
import { MAX_REPORT_BLOCK_TEXT, MAX_REPORT_SUBJECT_TEXT, MAX_REPORT_SUBJECTS } from '../../src/limits.ts';
import { contentOf, type Report } from '../../src/output/report/report.ts';
import { unlinked } from '../../src/wording/report.ts';
import { scenes as changeScenes } from '../analysis/rules/requests/change-broke-requests.scenes.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { connectionOnPort, range } from '../helpers/group-lab.ts';
import { captureOf, metadata, type ScriptedConnection } from '../helpers/lab.ts';
import { ended, runCli, startCli } from '../helpers/run-cli.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { captureFile, incident, manyTopics, pageOf, printedAdvice, removeCaptures, textUnder, unpackPage } from './incident.ts';
import { withTerminalPage } from './terminal-pages.ts';

test.after.always(removeCaptures);

const lab = captureFile(incident());
const keysOf = ({ pages }: Report) => pages.map(({ subjects: [own] }) => own);

for (const name of ['broker-killed', 'poison-record', 'acl-deleted']) {
  test(`the report of ${name} has the findings of summary, and the pages of describe`, async (t) => {
    const file = `test/data/cluster/${name}.pcap.gz`;
    const { report } = await pageOf(file);
    t.deepEqual(
      report.findings.map((each) => [each.title, textUnder('Do', each)]),
      (await summary(file)).flatMap((row) => (row.type === 'finding' ? [[row.title, printedAdvice(row)]] : [])),
    );
    for (const kind of ['topic', 'group', 'client', 'broker']) {
      const page = report.pages.find(({ subjects: [own] }) => own.startsWith(kind));
      if (page === undefined) return t.fail(kind);
      const { inReport, onTerminal } = await withTerminalPage(file, page);
      t.true(inReport.length > 10);
      t.deepEqual(inReport, onTerminal);
    }
  });
}

test('the subjects of findings have the first pages', async (t) => {
  t.deepEqual(keysOf((await pageOf(lab)).report).slice(0, 3), ['topic documents', 'client uploader', 'client terraform']);
});

test("a report's time window applies to its pages and to their commands", async (t) => {
  const { report } = await pageOf('--since', '+10s', '--until', '+20s', lab);
  const page = report.pages.find(({ name }) => name === 'clicks');
  if (page === undefined) return t.fail();
  t.deepEqual(page.see, ['describe', 'topic', 'clicks', '--since', '+10s', '--until', '+20s']);
  const { inReport, onTerminal } = await withTerminalPage(lab, page, { since: '+10s', until: '+20s' });
  t.deepEqual(inReport, onTerminal);
});

test('a filtered report has whole pages, but only of the names that match', async (t) => {
  const [{ report, everything }, whole] = [await pageOf('--client-id', 'tracker', lab), await pageOf(lab)];
  t.false(keysOf(report).includes('topic documents'));
  t.true(everything.includes('topic clicks'));
  const sectionsOf = ({ pages }: Report) => pages.filter(({ name }) => name === 'clicks').map(contentOf)[0]?.sections ?? null;
  t.not(sectionsOf(report), null);
  t.deepEqual(sectionsOf(report), sectionsOf(whole.report));
});

test('the report of a pipe has the pages of the file', async (t) => {
  const child = startCli(['report', '-q', '-']);
  child.stdin?.end(readFileSync(lab));
  t.deepEqual(unpackPage((await ended(child)).stdout).report.pages, (await pageOf(lab)).report.pages);
});

test('a name in two clusters leads to both pages, and a client without an id to the page of its host', async (t) => {
  const write = produce(1, { 'orders-0': { records: [batch(1)] } });
  const cluster = (port: number, host: string, id: string) => ({
    ...connectionOnPort('', port, metadata(0, [[1, host, 9092]], id), write),
    server: `${host}:9092`,
  });
  const { report } = await pageOf(captureFile(captureOf(cluster(1, '10.0.0.1', 'east'), cluster(2, '10.5.0.1', 'west'))));
  const titlesOf = (key: string) =>
    report.pages.flatMap((page) => (page.subjects.some((each) => each === key) ? unlinked(contentOf(page)?.title ?? []) : []));
  t.deepEqual(titlesOf('topic orders'), ['topic "orders" of cluster "east"', 'topic "orders" of cluster "west"']);
  t.deepEqual(titlesOf('topic orders of "west"'), ['topic "orders" of cluster "west"']);
  t.deepEqual(titlesOf('broker 10.0.0.1:9092'), ['broker 1 of cluster "east"']);
  t.regex(titlesOf('client (no client id)').join(), /10\.0\.0\.\d+$/);
});

test('a report has at most MAX_REPORT_SUBJECTS names and MAX_REPORT_SUBJECT_TEXT of pages, the busiest first', async (t) => {
  const { report, html } = await pageOf(captureFile(manyTopics(MAX_REPORT_SUBJECTS)));
  const { pages } = report;
  t.is(pages.length, MAX_REPORT_SUBJECTS);
  const busiest = `t${MAX_REPORT_SUBJECTS - 2}`;
  t.like(pages.filter(({ subjects: [own] }) => own.startsWith('topic')).map(contentOf)[0], {
    title: ['topic ', [`"${busiest}"`, `topic ${busiest}`]],
  });
  const size = sumOf(pages, ({ content }) => content?.length ?? 0);
  t.true(size <= MAX_REPORT_SUBJECT_TEXT && size > 0.99 * MAX_REPORT_SUBJECT_TEXT, String(size));
  t.like(pages.at(-1), { content: null, see: ['describe', 'topic'] });
  const omitted = countText(pages.filter(({ content }) => content === null).length);
  t.regex(html, new RegExp(`no room for the pages of at least ${omitted} names. To print one: <code>kafka-dissect describe NAME `));
});

test('the directory has one entry for the clients of a service', async (t) => {
  const ids = ['cart-0', 'cart-1', 'cart-2', 'billing'];
  const clients = ids.map((id, port) => connectionOnPort(id, port, produce(1, { 'orders-0': { records: [batch(1)], baseOffset: port } })));
  const { report, html } = await pageOf(captureFile(captureOf(...clients)));
  t.deepEqual(
    ids.map((id) => report.pages.find(({ name }) => name === id)?.service),
    ['cart-*', 'cart-*', 'cart-*', undefined],
  );
  t.regex(html, /<dt>Clients<\/dt><dd><span><bdi>cart-\*<\/bdi> \(3 client ids\)<\/span><span><bdi title="billing">/);
});

test('the content of a page has no control characters', async (t) => {
  const { report } = await pageOf(captureFile(captureOf(connectionOnPort('a\u202eb\u001b', 1, metadata(0, [[1, 'x\u202e\u001b', 9092]])))));
  const text = JSON.stringify(report.pages.map(contentOf));
  t.true(text.includes('\\\\u202e'));
  t.notRegex(text, /\u202e|[^\\]\\u001b/);
});

test('each kind of subject has its own charts', async (t) => {
  const { report } = await pageOf(lab);
  const linesOf = (key: string) =>
    report.pages
      .filter(({ subjects: [own] }) => own === key)
      .flatMap((page) => contentOf(page)?.charts ?? [])
      .map(({ kind, series }) => `${kind}: ${series.map(({ name }) => name)}`);
  t.deepEqual(linesOf('topic clicks'), ['produced: tracker', 'consumed: billing', 'lag: billing']);
  t.deepEqual(linesOf('group billing'), ['consumed: clicks', 'lag: clicks']);
  t.deepEqual(linesOf('client tracker'), ['produced: clicks']);
  t.deepEqual(linesOf('client kafka-ui'), ['describes: kafka-ui']);
  t.deepEqual(linesOf('broker 1'), ['latency: broker 1']);
});

for (const options of [[], ['--redact']]) {
  test(`an exchange has the keys of the pages of all its topics and groups, with options [${options}]`, async (t) => {
    const { report } = await pageOf(...options, lab);
    const subjectsOf = (api: string) => {
      const { request = -1, response = null } = report.exchanges.find((each) => each.api === api) ?? {};
      return [...new Set([request, response].flatMap((frame) => report.subjectLists[report.frames[frame ?? -1]?.subjectList ?? -1] ?? []))];
    };
    const all = ['Metadata', 'Fetch', 'OffsetCommit', 'DescribeConfigs'].map(subjectsOf);
    t.deepEqual(
      all.map((keys) => keys.map((key) => key.split(' ')[0])),
      [['topic', 'topic'], ['topic'], ['group', 'topic'], ['topic']],
    );
    t.true(all.flat().every((key) => keysOf(report).includes(key)));
  });
}

for (const words of [
  ['captures/incident-orders-retention.pcap.gz'],
  ['test/data/cluster/poison-record.pcap.gz'],
  ['--topic', 'clicks', lab],
]) {
  test(`the report has the blocks that summary prints: ${words[0]}`, async (t) => {
    const { report } = await pageOf(...words);
    const printed = (await runCli(['summary', '--format', 'table', ...words])).stdout.replaceAll('\u00a0', ' ');
    const texts = report.body
      .flatMap(({ blocks }) => blocks.flat())
      .flatMap((line) => ('more' in line ? [] : [line.name, ...line.clauses.map(({ text }) => text)]))
      .map((text) => unlinked(text).replaceAll('\u00a0', ' '));
    t.true(texts.some((text) => /keys?\b/.test(text)));
    t.deepEqual(
      texts.filter((text) => !printed.includes(text)),
      [],
    );

    const userLines = printed.split('\n').filter((line) => /^ {4,}(writer|reader|group|member|in) /.test(line));
    // A line's first clause follows its name, after two or more spaces.
    const printedClauses = userLines.flatMap((line) => line.replace(/^.* {2}/, '').split(' · '));
    t.not(printedClauses.length, 0);
    t.deepEqual(
      printedClauses.filter((clause) => !texts.includes(clause)),
      [],
    );
  });
}

test('the blocks of topics have at most MAX_REPORT_BLOCK_TEXT characters, and the others are counted', async (t) => {
  const writes = range(200).map((topic) => produce(1 + topic, { [`t${topic}-0`]: { records: [batch(1)] } }));
  const writers = range(10).map((port) => connectionOnPort(`writer${'abcdefghij'[port]}`, port, writes));
  const { report, html } = await pageOf(captureFile(captureOf(...writers)));
  const { blocks = [], omitted = 0 } = report.body[0] ?? {};
  t.true(omitted > 0 && JSON.stringify(blocks).length < 1.01 * MAX_REPORT_BLOCK_TEXT);
  t.is(blocks.length + omitted, 200);
  t.true(html.includes(`Not shown: ${omitted} more topics.`));
});

test('a remark that most clients have is made once, and a rare one beside its client', async (t) => {
  const write = (port: number, acks: number, errorCode = 0) =>
    connectionOnPort(`writer${'abcdefghijklm'[port]}`, port, produce(1, { 'orders-0': { records: [batch(1)], errorCode } }, { acks }));
  const { html } = await pageOf(captureFile(captureOf(...range(12).map((port) => write(port, -1, 10)), write(12, 0))));
  const directory = /<section id="directory">.*?<\/section>/s.exec(html)?.[0].replace(/<[^>]*>/g, '') ?? '';
  t.is(directory.split('got errors').length - 1, 1);
  t.regex(directory, /writerm \(wrote with acks=0\).*Many clients got errors/);
});

test('only the advice after a change of access suggests that the change protects something', async (t) => {
  const adviceOf = async (about: string) => {
    const trigger = changeScenes.find((scene) => scene.about.startsWith(about))?.trigger as ScriptedConnection[];
    const { report } = await pageOf(captureFile(captureOf(...trigger)));
    return (
      textUnder(
        'Do',
        report.findings.find(({ code }) => code === 'change-broke-requests'),
      ) ?? ''
    );
  };
  t.regex(await adviceOf('a limit that the batch had met'), /^(?!.*(leaked|protect))./);
  t.regex(await adviceOf('a password'), /leaked password/);
  t.regex(await adviceOf('a DENY'), /protect data/);
});

test("a client's chart draws the topic of a problem before larger topics", async (t) => {
  const healthy = range(8).map((at) => produce(at, { [`large${at}-0`]: { records: [batch(50)] } }));
  const errorCode = errorCodeOf('TOPIC_AUTHORIZATION_FAILED');
  const failing = range(30).map((at) => produce(10 + at, { 'small-0': { records: [batch(1)], errorCode: at === 0 ? 0 : errorCode } }));
  const { report } = await pageOf(captureFile(captureOf(connectionOnPort('shop', 1, ...healthy, ...failing))));
  const page = report.pages.find(({ name }) => name === 'shop');
  t.is(page && contentOf(page)?.charts[0]?.series[0]?.name, 'small');
});

test('a remark that is true of only some hosts of a client id counts them', async (t) => {
  const writers = [0, 0, 1].map((acks, host) => ({
    ...connectionOnPort('sarama', host, produce(1, { 'orders-0': { records: [batch(1)] } }, { acks })),
    client: `10.0.1.${host}:4000${host}`,
  }));
  const { html } = await pageOf(captureFile(captureOf(...writers)));
  t.regex(/<section id="directory">.*?<\/section>/s.exec(html)?.[0] ?? '', /\(wrote with acks=0 on 2 of 3 hosts\)/);
});
