// What the recipient of a report does with it: searching, printing and following a link.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { emptyReport, fillReport } from '../../src/cli/empty-report.ts';
import type { ReportFinding } from '../../src/wording/report.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { connectionOnPort, range } from '../helpers/group-lab.ts';
import { alter, captureOf } from '../helpers/lab.ts';
import { batch, fetchExchange, produce } from '../helpers/traffic-lab.ts';
import { chromiumPath, launchBrowser, openPage, shown } from './browser.ts';
import { captureFile, pageOf, removeCaptures, type WrittenPage } from './incident.ts';

// Needs its own process: its hooks start and clean up a browser.

const SCREEN = { width: 1366, height: 768 };
/** A4 without its margins, in CSS pixels. */
const PAPER = { width: 718, height: 1024 };
const LONG_NAME = 'long'.repeat(60);

const inBrowser = chromiumPath === null ? test.skip : test.serial;
const why = chromiumPath === null ? " (skipped: Chromium isn't installed)" : '';
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-page-'));
let browser: Browser;
let sample: WrittenPage;

test.before(async () => {
  if (chromiumPath === null) return;
  browser = await launchBrowser();
  sample = await pageOf('captures/incident-orders-retention.pcap.gz');
  writeFileSync(join(folder, 'sample.html'), sample.html);
  writeFileSync(join(folder, 'nested.html'), withNestedFindings(sample));
});
test.afterEach.always(async () => {
  for (const context of browser?.contexts() ?? []) await context.close();
});
test.after.always(async () => {
  await browser?.close();
  removeCaptures();
  rmSync(folder, { recursive: true, force: true });
});

/** A report with a finding in each kind of closed place. */
function withNestedFindings({ report, bytes }: WrittenPage): string {
  const finding = (id: string, causedBy: string | null = null): ReportFinding => ({
    ...(report.findings[1] as ReportFinding),
    id,
    causedBy,
    title: `Title of ${id}`,
    lines: [{ label: 'Do', text: [`Advice for ${id}`] }],
  });
  const findings: ReportFinding[] = [
    finding('first'),
    finding('cause'),
    finding('symptom', 'cause'),
    finding('deep', 'symptom'),
    finding('between', 'cause'),
    { ...finding('loss', 'between'), isAboutLostRecords: true },
    { ...finding('routine'), routine: 'health checks' },
  ];
  const failures = range(5).map((index) => ({ text: [`Failure ${index}`], span: null, at: null }));
  const nested = { ...report, findings, failures };
  const packed = (data: string | Uint8Array) => gzipSync(data).toString('base64');
  return fillReport(emptyReport(), nested, { report: packed(JSON.stringify(nested)), bytes: packed(bytes) });
}

async function opened(address: string, options: BrowserContextOptions = {}): Promise<Page> {
  const { page } = await openPage(browser, `${folder}/${address}`, { viewport: SCREEN, ...options });
  if (options.javaScriptEnabled !== false) await shown(page);
  return page;
}

async function writeReport(name: string, capture: Uint8Array): Promise<void> {
  writeFileSync(join(folder, name), (await pageOf(captureFile(capture))).html);
}

function visibleTexts(page: Page, selector: string): Promise<string[]> {
  return page.locator(selector).evaluateAll((all) => all.filter((each) => each.checkVisibility()).map((each) => each.textContent));
}

const visibleAdvice = (page: Page) => visibleTexts(page, '[data-label=Do] dd');
const clickFinding = (page: Page, id: string) => page.locator(`#finding-${id} > .text`).click();

async function isOnScreen(page: Page, selector: string): Promise<boolean> {
  const box = await page.locator(selector).boundingBox();
  return box !== null && box.y >= 0 && box.y < SCREEN.height - 40;
}

async function reload(page: Page): Promise<void> {
  await page.reload();
  await shown(page);
}

async function layOutForPrint(page: Page): Promise<void> {
  await page.setViewportSize(PAPER);
  await page.evaluate(`dispatchEvent(new Event('beforeprint'))`);
  await page.emulateMedia({ media: 'print' });
}

/** The boxes whose contents are cut off, or run over what follows or over the edge of the paper. */
function overflowingBoxes(page: Page): Promise<string[]> {
  return page
    .locator('main, section, article, td, .rows, .findings, .track')
    .evaluateAll((boxes) =>
      boxes
        .filter((box) => box.scrollHeight > box.clientHeight + 4 || box.scrollWidth > box.clientWidth + 4)
        .map((box) => box.outerHTML.slice(0, 100)),
    );
}

for (const [text, id] of [
  ['Advice for cause', 'cause'],
  ['Title of symptom', 'symptom'],
  ['Advice for deep', 'deep'],
  ['Advice for routine', 'routine'],
] as const) {
  inBrowser(`the browser's search finds "${text}" and opens its finding${why}`, async (t) => {
    const page = await opened('nested.html');
    t.deepEqual(await visibleAdvice(page), ['Advice for first']);

    // Playwright can't use the search bar. A text fragment reveals hidden text in the same way.
    await page.goto(`file://${folder}/nested.html#:~:text=${encodeURIComponent(text)}`);
    await page.locator(`#finding-${id}[aria-current=true]`).waitFor();
    t.true((await visibleAdvice(page)).includes(`Advice for ${id}`));

    await clickFinding(page, id);
    t.false((await visibleAdvice(page)).includes(`Advice for ${id}`));
  });
}

inBrowser(`a click on a bar shows its finding, also if that was open when its line was folded${why}`, async (t) => {
  const page = await opened('nested.html');
  const line = page.locator('#findings summary', { hasText: 'Routine' });
  await line.click();
  await clickFinding(page, 'routine');
  await line.click();
  await page.locator('#span-routine[aria-pressed=false]').dispatchEvent('click');

  await page.locator('#finding-routine[aria-current=true]').waitFor();
  t.deepEqual(await visibleAdvice(page), ['Advice for first', 'Advice for routine']);
});

inBrowser(`several findings stay open, also after a reload${why}`, async (t) => {
  const page = await opened('nested.html');
  for (const id of ['cause', 'symptom']) await clickFinding(page, id);
  await page.waitForURL(/finding=symptom/);
  await reload(page);
  t.deepEqual(await visibleAdvice(page), ['Advice for first', 'Advice for cause', 'Advice for symptom']);

  await clickFinding(page, 'cause');
  t.deepEqual(await visibleAdvice(page), ['Advice for first']);
});

inBrowser(`the links of a finding keep the choices that were made while it was closed${why}`, async (t) => {
  const page = await opened('nested.html');
  await page.getByLabel('failed only').check();
  await clickFinding(page, 'cause');
  t.regex((await page.locator('#finding-cause a').first().getAttribute('href')) ?? '', /failed=1/);
});

inBrowser(`skipped records are visible while the retention change that caused them is closed${why}`, async (t) => {
  const read = (at: number, offset: number) =>
    fetchExchange(at, { 'orders-0': { fetchOffset: offset } }, { 'orders-0': { records: [batch(1, { offset })] } });
  const refused = fetchExchange(20, { 'orders-0': { fetchOffset: 6 } }, { 'orders-0': { errorCode: errorCodeOf('OFFSET_OUT_OF_RANGE') } });
  const admin = connectionOnPort('ops', 1, alter(2, 'topic:orders', [['retention.ms', 0, '1000']]));
  await writeReport('skipped.html', captureOf(admin, connectionOnPort('reader', 2, read(1, 5), refused, read(21, 920))));

  const page = await opened('skipped.html#finding=none');
  t.deepEqual(await visibleAdvice(page), []);
  t.regex((await visibleTexts(page, '.findings .findings .text')).join(), /skipped up to 914 records/);
});

inBrowser(`a loss is visible at any depth, and other symptoms are not${why}`, async (t) => {
  const page = await opened('nested.html');
  t.deepEqual(await visibleTexts(page, '#finding-cause .text bdi'), ['Title of cause', 'Title of between', 'Title of loss']);
  await clickFinding(page, 'loss');
  t.deepEqual(await visibleAdvice(page), ['Advice for first', 'Advice for loss']);
});

inBrowser(`print has every finding and failure in full, with and without scripts${why}`, async (t) => {
  for (const javaScriptEnabled of [true, false]) {
    const page = await opened('nested.html', { javaScriptEnabled });
    await page.emulateMedia({ media: 'print' });
    t.is((await visibleAdvice(page)).length, 7);
    t.is((await visibleTexts(page, 'p.details')).length, 5);
  }
});

inBrowser(`print has the charts and tables on white, and no exchanges${why}`, async (t) => {
  const page = await opened('sample.html', { colorScheme: 'dark' });
  await layOutForPrint(page);
  t.deepEqual(await visibleTexts(page, 'h2'), ['More findings', 'Changes', 'Names', 'Topics', 'Configs', 'Trace', 'Files']);
  t.is((await visibleTexts(page, '.drawing')).length, sample.report.charts.length);
  t.deepEqual(await visibleTexts(page, '#list, #exchange, input'), []);
  t.is(await page.evaluate('getComputedStyle(document.body).backgroundColor'), 'rgb(255, 255, 255)');
  t.deepEqual(await overflowingBoxes(page), []);
});

inBrowser(`long lists and wide tables fit the paper, and a filter is printed with its table${why}`, async (t) => {
  const writes = [LONG_NAME, ...range(60)].map((name, at) => produce(at, { [`t${name}-0`]: { records: [batch(1)] } }));
  await writeReport('wide.html', captureOf(connectionOnPort(LONG_NAME, 1, writes)));
  for (const fragment of ['', 'rates=1', 'topics=t1', `page=client+${LONG_NAME}`, `page=topic+t${LONG_NAME}`]) {
    const page = await opened(`wide.html#${fragment}`);
    await layOutForPrint(page);
    t.not(await page.locator('td').count(), 0);
    t.deepEqual(await overflowingBoxes(page), [], fragment);
    t.is(await page.locator('#search-topics').isVisible(), fragment === 'topics=t1');
  }
});

inBrowser(`a chosen exchange is printed with the rows that the screen has not rendered${why}`, async (t) => {
  const page = await opened('sample.html#search=describeconfigs+broker+318&tree=1');
  await page.locator('#list .row').first().click();
  await page.locator('#tree').press('End');
  await layOutForPrint(page);

  const rows = await visibleTexts(page, '#tree .line');
  t.regex(rows[0] ?? '', /DescribeConfigs/);
  t.true(rows.length > 318);
  t.false(await page.locator('#list').isVisible());
  t.deepEqual(await overflowingBoxes(page), []);
});

inBrowser(`a link shows its choice, both in an open report and after loading${why}`, async (t) => {
  const exchange = sample.report.exchanges[100]?.id;
  const page = await opened('sample.html');
  for (const [fragment, selector] of [
    [exchange, '#exchange'],
    ['finding=f19', '#finding-f19 .details'],
    [`finding=f2&time=10-50&exchange=${exchange}`, '#exchange'],
    ['time=10-50', '#chart-network'],
    ['search=metadata', '#list'],
    ['subject=topic+orders', '#subject'],
    ['client=scanner', '#steps'],
    ['lag=orders-projection', '#chart-lag'],
    ['rates=1', '#topics'],
    ['finding=f1', 'h1'],
    ['names=orders', '#directory'],
    ['finding=unknown&at=unknown', 'h1'],
    ['page=topic+orders&at=topics', 'h1'],
  ] as const) {
    await page.goto(`file://${folder}/sample.html#${fragment}`);
    t.true(await isOnScreen(page, selector), fragment);
    await reload(page);
    t.true(await isOnScreen(page, selector), `${fragment}, reloaded`);
  }
});

inBrowser(`a copied URL shows the latest of several choices${why}`, async (t) => {
  const page = await opened('sample.html');
  for (const [control, id] of [
    ['#finding-f1 a[href*="exchange="]', 'exchange'],
    ['#finding-f19 > .text', 'finding-f19'],
    ['.sections a[href*="section=overrides"]', 'overrides'],
  ] as const) {
    await page.locator(control).click();
    await page.waitForURL(({ hash }) => hash.endsWith(`at=${id}`));
    t.true(await isOnScreen(await opened(`sample.html${new URL(page.url()).hash}`), `#${id}`), id);
  }
});

inBrowser(`the search of exchanges finds the times that the list shows${why}`, async (t) => {
  const page = await opened('sample.html');
  for (const time of ['18:14:46.661', '18:14:46', '14:46', '46.661']) {
    await page.locator('#search-search').fill(`${time} IncrementalAlterConfigs`);
    const times = await visibleTexts(page, '#list .row > :first-child');
    t.true(times.includes('18:14:46.661') && times.every((each) => each.includes(time)), time);
  }
});
