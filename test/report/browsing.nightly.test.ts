// What a reader does in one sitting: searching, going back, and opening other files.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { Browser, Page } from 'playwright-core';
import { emptyReport } from '../../src/cli/empty-report.ts';
import { connectionOnPort, range } from '../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs } from '../helpers/lab.ts';
import { batch, produce } from '../helpers/traffic-lab.ts';
import { chromiumPath, launchBrowser, openPage, shown } from './browser.ts';
import { captureFile, pageOf, removeCaptures } from './incident.ts';

// Needs its own process: its hooks start and clean up a browser.

const RETENTION = 'captures/incident-orders-retention.pcap.gz';
const MESSAGE_SIZE = 'captures/incident-max-message-bytes.pcap.gz';
const SMALL = 'captures/kafka2.8-franz-v4.pcap';
const WITH_SECRETS = 'captures/kafka4.1-python-tls1.3-secrets-inside.pcapng';
const TLS = 'captures/kafka4.1-java-tls1.3-client-certificate';
const SET = 0;

const inBrowser = chromiumPath === null ? test.skip : test.serial;
const why = chromiumPath === null ? " (skipped: Chromium isn't installed)" : '';
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-page-'));
let browser: Browser;

test.before(async () => {
  if (chromiumPath === null) return;
  browser = await launchBrowser();
  writeFileSync(join(folder, 'empty.html'), emptyReport());
  await writeReport('retention.html', RETENTION);
  await writeReport('size.html', MESSAGE_SIZE);
});
test.afterEach.always(async () => {
  for (const context of browser?.contexts() ?? []) await context.close();
});
test.after.always(async () => {
  await browser?.close();
  removeCaptures();
  rmSync(folder, { recursive: true, force: true });
});

async function writeReport(name: string, capture: string): Promise<void> {
  writeFileSync(join(folder, name), (await pageOf(capture)).html);
}

async function opened(address: string): Promise<Page> {
  const { page } = await openPage(browser, `${folder}/${address}`, { viewport: { width: 1366, height: 768 } });
  if (!address.startsWith('empty.html')) await shown(page);
  return page;
}

/** Chooses files, and waits for the report whose title begins with the name of the first. */
async function load(page: Page, first: string, ...others: readonly string[]): Promise<void> {
  await page.locator('input[type=file]').setInputFiles([first, ...others]);
  await page.locator(`html[data-ready^="${first.split('/').at(-1)}"]`).waitFor({ state: 'attached' });
}

async function zoom(page: Page): Promise<void> {
  const plot = page.locator('.chart .plot').first();
  await plot.scrollIntoViewIfNeeded();
  const { x, y, width } = (await plot.boundingBox()) ?? { x: 0, y: 0, width: 0 };
  await page.mouse.move(x + 0.2 * width, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + 0.6 * width, y + 20, { steps: 2 });
  await page.mouse.up();
  await page.locator('#timeline .chip').waitFor();
}

const search = (page: Page, words: string) => page.locator('#search-search').fill(words);
const textOf = (page: Page, selector: string) => page.locator(selector).innerText();
const textsOf = (page: Page, selector: string) => page.locator(selector).allTextContents();
const awaitText = (page: Page, selector: string, hasText: RegExp | string) => page.locator(selector, { hasText }).first().waitFor();
const scrollTop = (page: Page) => page.evaluate<number>('new Promise((resolve) => requestAnimationFrame(() => resolve(scrollY)))');

inBrowser(`the search finds a topic in an exchange whose row only counts its topics${why}`, async (t) => {
  const page = await opened('retention.html');
  await search(page, 'kminion DescribeConfigs orders');
  const rows = await textsOf(page, '#list .row');
  t.is(rows.length, 12);
  t.true(rows.every((row) => row.includes('5 topics')));

  await search(page, 'kminion no-such-topic');
  t.regex(await textOf(page, '#found'), /^0 of/);
});

inBrowser(`the search finds a config's value in a response about several topics, for the topic that has it${why}`, async (t) => {
  const page = await opened('retention.html');
  const timesOf = async (words: string) => {
    await search(page, `kminion DescribeConfigs ${words}`);
    return textsOf(page, '#list .row > :first-child');
  };
  const all = await timesOf('orders');
  const between = (start: string, end: string) => all.filter((time) => time > start && time < end);
  t.is(all.length, 12);

  t.deepEqual(await timesOf('orders retention.ms=3600000'), between('18:14:46', '18:16:08'));
  // Another topic has that value all the time.
  t.deepEqual(await timesOf('retention.ms=3600000'), all);
  t.deepEqual(await timesOf('orders retention.ms='), all);
  t.deepEqual(await timesOf('orders retention.ms=360000'), []);
  // This is also the value of delete.retention.ms.
  t.deepEqual(await timesOf('orders retention.ms=86400000'), between('18:16:08', '18:17:08'));
});

inBrowser(`both search boxes find a config as a row prints it${why}`, async (t) => {
  const page = await opened('retention.html');
  const forms = ['orders retention.ms=3600000', 'orders retention.ms=3600000 (1 hour)', 'orders retention.ms="3600000"'];
  for (const words of forms) {
    await search(page, words);
    t.regex(await textOf(page, '#found'), /^19 of/, words);
  }

  await search(page, 'kminion DescribeConfigs orders retention.ms=3600000');
  await page.locator('#list .row', { hasText: '5 topics' }).first().click();
  for (const words of forms) {
    await page.locator('#configs [type=search]').fill(words);
    t.deepEqual(await textsOf(page, '#configs td:not(:last-child)'), ['retention.ms', '3600000 (1 hour)'], words);
  }
});

inBrowser(`every search ignores the quotation marks around a name${why}`, async (t) => {
  const page = await opened('retention.html');
  for (const [box, results] of [
    ['#search-search', '#found'],
    ['#search-names', '#directory dl'],
    ['#search-topics', '#topics .blocks'],
    ['#search-draw', '#subject .matches'],
  ] as const) {
    await page.locator(box).fill('orders');
    const expected = await textOf(page, results);
    for (const quoted of ['"orders"', '“orders”,', "'orders'"]) {
      await page.locator(box).fill(quoted);
      t.is(await textOf(page, results), expected, `${box} ${quoted}`);
    }
  }
});

inBrowser(`the details follow a new search, and stay only while their exchange is listed${why}`, async (t) => {
  const page = await opened('retention.html');
  await search(page, 'DescribeConfigs orders 18:14:37');
  await page.locator('#list .row').first().click();
  await awaitText(page, '#configs tr', /^retention\.ms.*7 days/);
  const chosen = await textOf(page, '#exchange dl');
  await search(page, 'DescribeConfigs');
  t.is(await textOf(page, '#exchange dl'), chosen);

  await search(page, 'kafka-ui-admin orders 18:14:47');
  await awaitText(page, '#configs tr', /^retention\.ms.*1 hour/);
  t.regex(await textOf(page, '#exchange dl'), /18:14:47/);

  await page.locator('#list .row').first().click();
  await search(page, 'no-such-word');
  t.is(await textOf(page, '#exchange'), '');
});

inBrowser(`a late reply of the worker doesn't replace the fields of the chosen exchange${why}`, async (t) => {
  const page = await opened('size.html');
  await awaitText(page, '#tree', 'IncrementalAlterConfigsRequest');
  await page.evaluate(`{
    const post = Worker.prototype.postMessage;
    Worker.prototype.postMessage = function (request) {
      Worker.prototype.postMessage = post;
      window.sendLate = () => new Promise((resolve) => {
        this.addEventListener('message', () => setTimeout(resolve, 50));
        this.postMessage(request);
      });
    };
  }`);
  await search(page, 'Heartbeat');
  await page.waitForFunction('"sendLate" in window');
  await search(page, 'OffsetCommit');
  await awaitText(page, '#tree', 'OffsetCommitRequest');

  await page.evaluate('sendLate()');
  t.regex(await textOf(page, '#tree'), /OffsetCommitRequest/);
});

inBrowser(`"failed only" and a zoom also replace the details of an exchange that they leave out${why}`, async (t) => {
  for (const restrict of [(page: Page) => page.getByLabel('failed only').check(), zoom]) {
    const page = await opened('size.html');
    await page.locator('#list').press('Home');
    const first = await textOf(page, '#exchange dl');
    await restrict(page);
    t.not(await textOf(page, '#exchange dl'), first);
    t.is(await page.locator('#list [aria-selected=true]').count(), 1);
  }
});

inBrowser(`a link shows an exchange that the search leaves out, and says so${why}`, async (t) => {
  const page = await opened('size.html#search=Heartbeat');
  t.notRegex(await textOf(page, '#exchange'), /leave this exchange out/);
  await page.locator('#changes a[href*="exchange="]').first().click();
  await awaitText(page, '#exchange h3', 'IncrementalAlterConfigs');
  t.regex(await textOf(page, '#exchange'), /leave this exchange out/);
});

inBrowser(`a click opens an exchange on its usual tab, and the arrow keys keep the chosen tab${why}`, async (t) => {
  const page = await opened('size.html#search=DescribeConfigs');
  await page.getByRole('button', { name: /^request/i }).click();
  await page.locator('#list').press('ArrowDown');
  t.regex(await textOf(page, '.tabs [aria-pressed=true]'), /^request/i);
  await page.locator('#list .row').last().click();
  await awaitText(page, '#configs td', 'max.message.bytes');
});

inBrowser(`the menu of clients counts the changes in the table, and no reconnects or reads${why}`, async (t) => {
  const page = await opened('size.html');
  const labels = await textsOf(page, '#steps option');
  t.deepEqual(labels.filter((label) => label.includes('change')).sort(), ['oncall-laptop (1 change)', 'terraform (1 change)']);
  t.true(labels.includes('kafka-ui (2 notable events)'));
  t.true((await textsOf(await opened('retention.html'), '#steps option')).includes('terraform-provider (1 error, 2 changes)'));
});

inBrowser(`the menu of clients credits a change to its host only, and an unseen one to nobody${why}`, async (t) => {
  const read = (at: number, value: string) => describeConfigs(at, 'topic:orders', [{ key: 'retention.ms', value }]);
  const asAdmin = (exchange: ReturnType<typeof read>) => ({ ...exchange, clientId: 'admin' });
  const capture = captureOf(
    { client: '10.0.0.8:5000', script: [read(1, '3000'), read(30, '2000'), read(90, '1000')].map(asAdmin) },
    { client: '10.0.0.9:5000', script: [asAdmin(alter(60, 'topic:orders', [['retention.ms', SET, '1000']]))] },
  );
  await writeReport('hosts.html', captureFile(capture));
  const page = await opened('hosts.html');
  t.is(await page.locator('#changes tbody tr').count(), 2);
  const labels = await textsOf(page, '#steps option');
  t.deepEqual(
    labels.filter((label) => label.includes('change')),
    ['admin@10.0.0.9 (1 change)'],
  );
});

inBrowser(`after a reload, a zoom applies to its own capture and to no other${why}`, async (t) => {
  const page = await opened('empty.html');
  await load(page, MESSAGE_SIZE);
  await zoom(page);
  const zoomed = await textOf(page, '#found');

  await page.reload();
  await load(page, MESSAGE_SIZE);
  t.is(await textOf(page, '#found'), zoomed);

  await page.reload();
  await load(page, SMALL);
  t.regex(await textOf(page, '#found'), /^(\d+) of \1$/);
  t.is(await page.locator('.chip').count(), 0);
});

inBrowser(`a report with data keeps the view of a dropped capture over reloads${why}`, async (t) => {
  const page = await opened('size.html');
  t.is(await page.locator('#awaited').count(), 0);
  await load(page, SMALL);
  await search(page, 'Metadata');
  await page.waitForURL(/search=Metadata/);

  await page.clock.install();
  for (const _ of range(2)) {
    await page.reload();
    await shown(page);
    await page.clock.runFor(1000);
    t.regex(await textOf(page, '#awaited'), /drop them again/);
  }

  await load(page, SMALL);
  t.is(await page.locator('#search-search').inputValue(), 'Metadata');
  t.is(await page.locator('#awaited').count(), 0);
});

inBrowser(`the error of a failed load is in sight, wherever the report was scrolled to${why}`, async (t) => {
  const page = await opened('size.html');
  await page.getByRole('link', { name: 'Show the exchange' }).first().click();
  await page.locator('#exchange:focus').waitFor();

  // The second failure has the same text as the first.
  for (const _ of range(2)) {
    await page.locator('input[type=file]').setInputFiles('LICENSE');
    await awaitText(page, '[role=status]', /^LICENSE/);
    await page.locator('#exchange').waitFor();
    t.is(await scrollTop(page), 0);
    await page.locator('#exchange').scrollIntoViewIfNeeded();
  }
});

inBrowser(`neither Back nor a reload applies the view of one report to another${why}`, async (t) => {
  const page = await opened('size.html#search=Heartbeat');
  await page.locator('.sections').getByRole('link', { name: 'Topics' }).click();
  await load(page, SMALL);
  await page.goBack();
  await page.waitForURL(/capture=/);
  t.is(await page.locator('#search-search').inputValue(), '');

  await page.locator('#directory a').first().click();
  await page.locator('article h1').waitFor();
  await page.reload();
  await shown(page);
  t.is(await textOf(page, 'h1'), 'incident-max-message-bytes.pcap.gz');
});

for (const address of ['size.html', 'size.html#', 'size.html#search=Fetch']) {
  inBrowser(`"Report of" returns to the place at which the reader left ${address}${why}`, async (t) => {
    const page = await opened(address);
    const link = page.locator('#topics').getByRole('link', { name: 'invoices', exact: true });
    await link.scrollIntoViewIfNeeded();
    const top = await scrollTop(page);
    t.true(top > 0);

    await link.click();
    await page.getByRole('link', { name: /Report of/ }).click();
    await link.and(page.locator(':focus')).waitFor();
    t.is(await scrollTop(page), top);
  });
}

inBrowser(`Back returns to a topic far down in the scrolled list${why}`, async (t) => {
  const writes = range(60).map((index) => produce(index, { [`t${index}-0`]: { records: [batch(100 - index)] } }));
  await writeReport('topics.html', captureFile(captureOf(connectionOnPort('app', 1, writes))));
  const page = await opened('topics.html#rates=1');
  await page.locator('#topics tbody th a').last().click();
  await page.locator('article h1').waitFor();
  await page.goBack();
  await page.locator('#topics a:focus').waitFor();
  t.true((await page.evaluate<number>(`document.querySelector('#topics .scrolled').scrollTop`)) > 0);
});

inBrowser(`Back undoes the click on an exchange, and then the zoom${why}`, async (t) => {
  const page = await opened('size.html');
  const whole = await textOf(page, '#found');
  await zoom(page);
  const zoomed = await textOf(page, '#found');
  const first = await textOf(page, '#exchange dl');
  await page.locator('#list .row').nth(3).click();
  const clicked = await textOf(page, '#exchange dl');
  t.not(clicked, first);

  await page.goBack();
  await page.locator('#list-0[aria-selected=true]').waitFor();
  t.deepEqual([await textOf(page, '#found'), await textOf(page, '#exchange dl')], [zoomed, first]);
  await page.goBack();
  await awaitText(page, '#found', whole);

  await page.goForward();
  await page.goForward();
  await page.locator('#list-3[aria-selected=true]').waitFor();
  t.is(await textOf(page, '#exchange dl'), clicked);
});

inBrowser(`Back undoes a zoom by keyboard in one step, also a second time${why}`, async (t) => {
  const page = await opened('size.html');
  const whole = await textOf(page, '#found');
  for (const _ of range(2)) {
    for (const key of ['PageUp', 'ArrowRight']) await page.getByLabel('Selected time, start').press(key);
    await page.getByLabel('Selected time, end').press('PageDown');
    t.not(await textOf(page, '#found'), whole);

    await page.goBack();
    await awaitText(page, '#found', whole);
  }
});

inBrowser(`Escape in the search box below the charts clears it, and keeps the zoom${why}`, async (t) => {
  const page = await opened('size.html#time=5-20&draw=orders');
  await page.locator('#search-draw').press('Escape');
  t.is(await page.locator('#search-draw').inputValue(), '');
  t.is(await page.locator('#timeline .ruler .chip').count(), 1);
});

inBrowser(`typing, the arrow keys and a click that changes nothing add no step to the history${why}`, async (t) => {
  const page = await opened('size.html');
  const length = await page.evaluate('history.length');
  await page.locator('.chart .plot').first().click();
  await page.locator('#search-search').pressSequentially('Fetch');
  await page.locator('#list').press('ArrowDown');
  await page.waitForURL(/exchange=/);
  t.is(await page.evaluate('history.length'), length);
});

inBrowser(`a list of names is still unfolded after Back${why}`, async (t) => {
  const page = await opened('retention.html');
  const more = page.locator('#directory').getByRole('button', { name: 'and 22 more' });
  await more.click();
  const link = page.locator('#directory .names a').last();
  const name = await link.innerText();
  await link.click();
  await page.locator('article h1').waitFor();
  await page.goBack();
  t.is(await textOf(page, '#directory a:focus'), name);
  t.is(await more.getAttribute('aria-expanded'), 'true');
  t.is(await page.locator('#directory [aria-expanded=true]').count(), 1);
});

inBrowser(`the links of the view without scripts lead to their sections with scripts too${why}`, async (t) => {
  const html = readFileSync(join(folder, 'size.html'), 'utf8');
  const ids = new Set(Array.from(html.matchAll(/<a href="#([\w-]+)"/g), ([, id]) => id));
  t.true(ids.has('changes'));

  const page = await opened('size.html#changes');
  await page.locator('#changes:focus').waitFor();
  for (const id of ids) {
    await page.evaluate(`location.hash = '${id}'`);
    await page.locator(`#${id}:focus`).waitFor();
    t.notRegex(await textOf(page, '#exchange'), /not in this report/, id);
  }

  await page.evaluate(`location.hash = 'x0123456789abcde'`);
  await awaitText(page, '#exchange', 'not in this report');
});

inBrowser(`the list of topics and the table of rates say how each measures the lag${why}`, async (t) => {
  const page = await opened('size.html');
  t.regex(await textOf(page, '#topics'), /lag 0.*measured at its commits/s);
  await page.getByLabel('as a table of rates').check();
  t.deepEqual((await textsOf(page, '#topics td.lag')).sort(), ['1', '4']);
  t.regex(await textOf(page, '#topics'), /Lag at end.*written since the last commit/is);
});

for (const [what, first, ...others] of [
  ['with its secrets inside', WITH_SECRETS],
  ['with its key log', `${TLS}.pcap`, `${TLS}.keys`],
  ['beside a plain one', WITH_SECRETS, SMALL],
] as const) {
  inBrowser(`for a TLS capture ${what}, the browser says that only the command decrypts${why}`, async (t) => {
    const page = await opened('empty.html');
    await load(page, first, ...others);
    const text = await textOf(page, '#app');
    t.regex(text, /browser doesn't decrypt TLS.*kafka-dissect report/);
    t.notRegex(text, /capture again|unreadable file/);
  });
}

inBrowser(`a report that the command wrote without the secrets asks for a key log${why}`, async (t) => {
  await writeReport('encrypted.html', `${TLS}.pcap`);
  const text = await textOf(await opened('encrypted.html'), '#app');
  t.regex(text, /--keylog/);
  t.notRegex(text, /browser doesn't decrypt/);
});

inBrowser(`a dropped file that is no capture is named, with the reason${why}`, async (t) => {
  const notes = join(folder, 'notes.txt');
  writeFileSync(notes, '<b>broker 2</b> was restarted at noon\n');
  const page = await opened('empty.html');
  await page.locator('input[type=file]').setInputFiles(`${TLS}.keys`);
  await awaitText(page, '[role=status]', /\.keys is a TLS key log/);

  await load(page, SMALL, notes);
  t.regex(await textOf(page, '#app .banner'), /notes\.txt: this is a text file, which begins with "<b>broker 2/);
  t.is(await page.locator('#app b').count(), 0);
});

inBrowser(`"Zoom to this time" selects the time in which a changed value applied${why}`, async (t) => {
  const page = await opened('retention.html');
  await page.getByRole('link', { name: 'Zoom to this time' }).first().click();
  t.regex(await textOf(page, '#timeline .chip'), /^18:14:46 to 18:16:10/);
});

inBrowser(`no line breaks between a number and its unit, at any narrow width${why}`, async (t) => {
  const page = await opened('size.html');
  const countBroken = () =>
    page.locator('#findings').evaluate((findings) => {
      const walker = findings.ownerDocument.createTreeWalker(findings, 4 /* NodeFilter.SHOW_TEXT */);
      const lineCounts: number[] = [];
      for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
        for (const { index, 0: text } of (node.textContent ?? '').matchAll(/\d (m?s|[KM]iB)\b/g)) {
          const range = findings.ownerDocument.createRange();
          range.setStart(node, index);
          range.setEnd(node, index + text.length);
          lineCounts.push(range.getClientRects().length);
        }
      }
      return lineCounts.length === 0 ? null : lineCounts.filter((count) => count > 1).length;
    });

  for (let width = 320; width <= 500; width += 10) {
    await page.setViewportSize({ width, height: 844 });
    t.is(await countBroken(), 0, `${width} pixels`);
  }
});

inBrowser(`an EndTxn opens on its request, which says whether the transaction was aborted${why}`, async (t) => {
  await writeReport('aborts.html', 'test/data/findings/aborts-and-old-commits.pcap.gz');
  const page = await opened('aborts.html');
  await search(page, 'EndTxn abort');
  await page.locator('#list .row').first().click();
  await t.notThrowsAsync(
    page
      .locator('#exchanges')
      .getByRole('button', { name: /^request/i, pressed: true })
      .waitFor(),
  );
});
