import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { Browser, Locator, Page } from 'playwright-core';
import { MAX_TIMESTAMP_SCAN_BYTES } from '../../src/limits.ts';
import type { Report } from '../../src/output/report/report.ts';
import { DECRYPT_WITH_COMMAND, undecryptedRemedy } from '../../src/wording/tls.ts';
import { RESTARTING_HOST, restartsBesideNamesake } from '../analysis/scope/namesakes.ts';
import { tarArchive, zipArchive } from '../helpers/archives.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { connectionOnPort, range } from '../helpers/group-lab.ts';
import { captureOf } from '../helpers/lab.ts';
import { pcapFile, tcpConversation } from '../helpers/packets.ts';
import { runCli, spawnCli } from '../helpers/run-cli.ts';
import { sameValue } from '../helpers/same-value.ts';
import { sampleMessages } from '../helpers/sample-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { sweep } from '../helpers/sweep.ts';
import { batch, fetchExchange, produce, topicNames } from '../helpers/traffic-lab.ts';
import { chromiumPath, launchBrowser, openPage, shown } from './browser.ts';
import { incident, manyTopics, pageOf, restartOfCapturedBroker } from './incident.ts';

// Needs its own process: its hooks start and clean up a browser.

const INCIDENT = 'captures/incident-orders-retention.pcap.gz';
/** Holds the secrets of its connections, which the command uses. */
const ENCRYPTED = 'kafka4.1-python-tls1.3-secrets-inside.pcapng';
const HOSTILE = [
  '<img src=x onerror=alert(1)>',
  '</script><script>alert(1)</script>',
  '"><svg onload=alert(1)>',
  "javascript:alert('1')",
  '{{x}}$&$1',
];

const inBrowser = chromiumPath === null ? test.skip : test.serial;
const why = chromiumPath === null ? " (skipped: Chromium isn't installed)" : '';
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-page-'));
const [emptyPath, incidentPath] = [join(folder, 'empty.html'), join(folder, 'incident.html')];
const [labCapture, labPath] = [join(folder, 'lab.pcap'), join(folder, 'lab.html')];
let browser: Browser;

test.before(async (t) => {
  if (chromiumPath === null) return;
  browser = await launchBrowser();
  writeFileSync(labCapture, incident());
  for (const words of [
    ['-q', labCapture, '-o', labPath],
    ['--empty', '-o', emptyPath],
    ['-q', INCIDENT, '-o', incidentPath],
  ]) {
    const { code, stderr } = await runCli(['report', ...words]);
    t.is(code, 0, stderr);
  }
});
test.afterEach.always(async () => {
  for (const context of browser?.contexts() ?? []) await context.close();
});
test.after.always(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function textOf(element: Locator): Promise<string> {
  return (await element.textContent()) ?? '';
}

/** It starts open but not chosen, so the first click closes it. */
function chooseFirstFinding(page: Page): Promise<void> {
  return page.locator('.problem > .text').click({ clickCount: 2 });
}

const inPage = readFileSync('test/report/in-page.js', 'utf8');

async function rowsOf(words: readonly string[]): Promise<unknown[]> {
  const { stdout } = await runCli([...words, '--format', 'ndjson', '-q']);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}

/** The command asks for a key log, while the browser refers to the command. */
function withBrowserRemedy(report: Report): Report {
  const remedy = undecryptedRemedy(report.record.unread);
  if (remedy === '') return report;

  const capitalized = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);
  const json = JSON.stringify(report).replaceAll(remedy, DECRYPT_WITH_COMMAND);
  return JSON.parse(json.replaceAll(capitalized(remedy), capitalized(DECRYPT_WITH_COMMAND))) as Report;
}

inBrowser(`a dropped capture gives the report that the command gives, of every capture${why}`, async (t) => {
  const { page } = await openPage(browser, emptyPath);
  await page.evaluate(inPage);
  for (const name of sweep(readdirSync('captures').filter((file) => file.includes('.pcap') && file !== ENCRYPTED))) {
    const path = join('captures', name);
    const call = `dissectInPage(${JSON.stringify(path)}, ${JSON.stringify(readFileSync(path).toString('base64'))})`;
    const report = (await page.evaluate(call)) as Report;
    // Only the command calculates checksums.
    sameValue(t, report, { ...withBrowserRemedy((await pageOf(path)).report), checksums: [] }, name);
  }
});

inBrowser(`captures in dropped archives are read${why}`, async (t) => {
  const { page } = await openPage(browser, emptyPath);
  await page.evaluate(inPage);
  const path = 'captures/kafka2.8-franz-v4.pcap';
  const files = [{ name: 'a.pcap', bytes: readFileSync(path) }];
  const printed = (await rowsOf([path])) as { id: string }[];
  for (const archive of [zipArchive(files), tarArchive(files)]) {
    const report = (await page.evaluate(`dissectInPage('x', ${JSON.stringify(Buffer.from(archive).toString('base64'))})`)) as Report;
    t.deepEqual(
      report.exchanges.filter(({ api }) => api === 'DescribeConfigs').map(({ id }) => id),
      printed.map(({ id }) => id),
    );
  }
});

inBrowser(`a large dropped file whose parts were concatenated in the wrong order is sorted${why}`, async (t) => {
  const frames = tcpConversation({ messages: sampleMessages(9), handshake: false, close: false });
  const packets = frames.map((bytes, index) => ({ bytes, seconds: 1_700_000_000 + index, nanos: 0 }));
  const filler = Array.from({ length: MAX_TIMESTAMP_SCAN_BYTES >> 16 }, () => ({
    ...packets.at(-1),
    bytes: new Uint8Array(1 << 16).fill(0xee),
  }));
  const joined = Buffer.concat([pcapFile([...packets.slice(9), ...filler]), pcapFile(packets.slice(0, 9))]);

  const { page } = await openPage(browser, emptyPath);
  await page.evaluate(inPage);
  const report = (await page.evaluate(`dissectInPage('x', ${JSON.stringify(joined.toString('base64'))})`)) as Report;
  t.deepEqual(
    report.exchanges.map(({ latencyMs }) => latencyMs),
    new Array(9).fill(1000),
  );
});

inBrowser(`a dropped capture's encrypted connections are named, and not read${why}`, async (t) => {
  const { page } = await openPage(browser, emptyPath);
  await page.evaluate(inPage);
  const report = (await page.evaluate(
    `dissectInPage('x', ${JSON.stringify(readFileSync(`captures/${ENCRYPTED}`).toString('base64'))})`,
  )) as Report;
  t.deepEqual(report.exchanges, []);
  t.true(report.record.connections.tls > 0);
});

async function opened(path: string) {
  const open = await openPage(browser, path, { viewport: { width: 1440, height: 900 } });
  await shown(open.page);
  return open;
}

const textsOf = (page: Page, selector: string) => page.locator(selector).allTextContents();

/** Waits until an element has a text, which may be the worker's to make. */
const awaitText = (page: Page, selector: string, hasText: RegExp | string) => page.locator(selector, { hasText }).first().waitFor();

/** Drags across a chart of the lab's minute. */
async function drag(page: Page, from: number, to: number): Promise<void> {
  await page.locator('.produced .plot').scrollIntoViewIfNeeded();
  const { x, y, width } = (await page.locator('.produced .plot').boundingBox()) ?? { x: 0, y: 0, width: 0 };
  await page.mouse.move(x + (width * from) / 60, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + (width * to) / 60, y + 20, { steps: 2 });
  await page.mouse.up();
}

inBrowser(`the first screen has the cause, and under it all tracks on one time axis${why}`, async (t) => {
  const { page, errors } = await opened(labPath);
  t.regex(await textOf(page.locator('#findings .problem')), /terraform.*max\.message\.bytes.*documents/);
  t.deepEqual(await textsOf(page, '.chart strong'), ['Produced', 'Errors', 'p95 latency', 'Consumer lag']);
  t.deepEqual(await textsOf(page, '.lane .label'), ['max.message.bytes topic "documents"', 'broker 1 ', 'network ']);
  t.is(await page.locator('.chart .mark').count(), 4 * 2);
  const boxes = await Promise.all((await page.locator('.plot, .drawing svg').all()).map((plot) => plot.boundingBox()));
  t.is(new Set(boxes.map((box) => `${box?.x} ${box?.width}`)).size, 1);
  t.true(boxes.every((box) => box !== null && box.y + box.height <= 900));
  // The errors' area is filled in the middle third alone.
  const filled = `[200, 500, 900].map((x) => document.querySelector('.errors .bars').isPointInFill(new DOMPoint(x, 750)))`;
  t.deepEqual(await page.evaluate(filled), [false, true, false]);
  t.deepEqual(errors, []);
});

inBrowser(`a finding highlights its span and subjects, opens its symptoms, and leads to the bytes that prove it${why}`, async (t) => {
  const { page, errors } = await opened(`${labPath}#rates=1`);
  t.is(await page.locator('mark, .highlight').count(), 0);
  await chooseFirstFinding(page);
  t.deepEqual(await textsOf(page, '#timeline mark'), ['max.message.bytes', 'documents', 'MESSAGE_TOO_LARGE']);
  t.deepEqual(await textsOf(page, '#topics mark'), ['uploader', 'documents']);
  for (const name of ['x', 'width']) t.regex((await page.locator('.lag .highlight').getAttribute(name)) ?? '', /^3[23]\.\d+%/);
  const symptom = page.locator('.findings .findings li');
  await symptom.getByRole('button').click();
  await symptom.getByRole('link', { name: /exchange/ }).click();
  await awaitText(page, '#tree [aria-selected=true]', 'MESSAGE_TOO_LARGE');
  t.is(await textOf(page.locator('#exchange:focus h3')), 'Produce v9 from uploader to 10.0.0.1:9092');
  t.deepEqual(await textsOf(page, '.byte.lit'), ['00', '0a']);
  await page.getByRole('button', { name: /^request/i }).click();
  await awaitText(page, '#tree', 'RecordBatch');
  t.regex(await textOf(page.locator('#bytes')), /\*{32}/);
  await page.locator('.byte').nth(8).click();
  t.regex(await textOf(page.locator('#field')), /correlation_id.*bytes 8 to 11/);
  t.deepEqual(errors, []);
});

inBrowser(`the table of rates does not call a producer unseen that the filter left out${why}`, async (t) => {
  const records = [batch(5, { offset: 120 })];
  const reads = fetchExchange(2, { 'orders-0': { fetchOffset: 120 } }, { 'orders-0': { records } });
  const input = captureOf({ script: [produce(1, { 'orders-0': { records } })] }, { client: '10.0.0.8:40000', script: [reads] });
  const path = join(folder, 'filtered.html');
  await spawnCli(['report', '--client', '10.0.0.8', '-o', path, '-'], { input });
  const { page } = await opened(`${path}#rates=1`);
  t.is(await textOf(page.locator('#topics td.producers')), 'none match');
});

inBrowser(`dragging selects a time, tables and exchanges follow, and the URL keeps the view${why}`, async (t) => {
  const { page } = await opened(`${labPath}#rates=1`);
  const figures = () => textsOf(page, '#topics td.records, .errors .number, #changes tbody td:nth-child(2), #found');
  const whole = await figures();
  t.deepEqual(whole, ['20', 'client "terraform"', 'client "oncall"', '10', '1.3', '245 of 245']);
  await drag(page, 29.5, 20.5);
  const selected = await figures();
  t.deepEqual(selected, ['10', 'client "terraform"', '10', '0', '41 of 245']);
  await chooseFirstFinding(page);
  await page.waitForURL(/finding=.*time=/);
  await page.reload();
  await shown(page);
  t.deepEqual(await figures(), selected);
  t.is(await page.locator('.problem > .text').getAttribute('aria-expanded'), 'true');
  await page.locator('#topics .chip').click();
  t.deepEqual(await figures(), whole);
});

inBrowser(`the first finding is open until it is closed${why}`, async (t) => {
  const { page } = await opened(labPath);
  const details = page.locator('[data-label=Do]:visible, .findings .findings:visible');
  t.is(await details.count(), 2);
  t.is(await page.getByRole('link', { name: 'Zoom to this time' }).count(), 1);
  await page.locator('.problem > .text').click();
  t.is(await details.count(), 0);
});

inBrowser(`a change without a lane has a flag, unless the zoom leaves it out${why}`, async (t) => {
  const { page } = await openedReport('acl-flags.html', 'test/data/cluster/acl-deleted.pcap.gz');
  const whole = await textsOf(page, '.flag');
  t.regex(whole.join(), /ACL.*, by client/);
  await drag(page, 0.5, 3);
  t.true((await textsOf(page, '.flag')).length < whole.length);
});

inBrowser(`dragging zooms all tracks, also a second time, and a button or Escape zooms out${why}`, async (t) => {
  const { page, errors } = await opened(labPath);
  const shownNow = async () => ({
    ticks: await textsOf(page, '.tick'),
    flags: await textsOf(page, '.flag'),
    bands: await textsOf(page, '.band'),
  });
  const whole = await shownNow();
  t.deepEqual(whole.flags, []);
  await drag(page, 10.5, 29.5);
  const zoomed = await shownNow();
  t.notDeepEqual(zoomed.ticks, whole.ticks);
  t.is(zoomed.bands.length, whole.bands.length - 1);
  // The errors begin at second 20, which is now in the middle.
  const filled = `[400, 600, 950].map((x) => document.querySelector('.errors .bars').isPointInFill(new DOMPoint(x, 750)))`;
  t.deepEqual(await page.evaluate(filled), [false, true, true]);
  await drag(page, 31, 59);
  await page.waitForURL(/time=(19\.9|20)[\d.]*-(29\.9|30)/);
  await page.getByRole('button', { name: /Zoom out/ }).click();
  t.deepEqual(await shownNow(), whole);
  await page.getByLabel('Selected time, start').press('PageUp');
  t.notDeepEqual(await shownNow(), whole);
  await page.keyboard.press('Escape');
  t.deepEqual(await shownNow(), whole);
  t.deepEqual(errors, []);
});

inBrowser(`a legend entry isolates its series and rescales the chart, by mouse or keyboard${why}`, async (t) => {
  const { page } = await opened(labPath);
  const chart = async () => [await page.locator('.produced .outline').count(), await textOf(page.locator('.produced .top'))];
  const entry = page.locator('.produced .legend').getByRole('button', { name: /documents/ });
  const whole = await chart();
  t.deepEqual(whole, [2, '10/s']);
  await entry.click();
  t.deepEqual(await chart(), [1, '2/s']);
  await page.waitForURL(/produced=documents/);
  await entry.press('Enter');
  t.deepEqual(await chart(), whole);
});

inBrowser(`a DescribeConfigs response opens as a table that can be searched, and its tree is one click away${why}`, async (t) => {
  const { page, errors } = await opened(`${incidentPath}#search=describeconfigs+broker+318`);
  const keys = () => textsOf(page, '#configs td:first-child');
  await page.locator('#configs td').first().waitFor();
  const all = await keys();
  t.is(all.length, 318);
  t.deepEqual(all, all.toSorted());
  await page.getByLabel('only overrides').check();
  t.deepEqual(await keys(), await textsOf(page, '#configs .override td:first-child'));
  t.true((await keys()).includes('node.id'));
  await page.getByLabel('only overrides').uncheck();
  await page.locator('#configs [type=search]').fill('SSL.KEY.PASSWORD');
  t.deepEqual(await textsOf(page, '#configs td'), ['ssl.key.password', '(sensitive)', "Kafka's default"]);
  await page.locator('#configs [type=search]').fill('log.retention.hours');
  t.deepEqual(await textsOf(page, '#configs td'), ['log.retention.hours', '168 (7 days)', "Kafka's default"]);
  await page.getByLabel('as tree and bytes').check();
  await awaitText(page, '#tree', 'DescribeConfigsResponse');
  t.deepEqual(errors, []);
});

inBrowser(`producers, topics and groups are sorted and searched${why}`, async (t) => {
  const { page } = await opened(labPath);
  await page.getByLabel('as a table of rates').check();
  const topics = () => textsOf(page, '#topics tbody th');
  t.deepEqual(await textsOf(page, '#topics tbody tr:first-child > :not(.bytes)'), ['tracker10/s', 'clicks', '10', 'billing10/s', '30']);
  await page.getByRole('button', { name: 'Bytes/s' }).click();
  t.deepEqual(await topics(), ['documents', 'clicks']);
  await page.getByRole('button', { name: 'Bytes/s' }).click();
  t.deepEqual(await topics(), ['clicks', 'documents']);
  await page.locator('#topics [type=search]').fill('BILL');
  t.deepEqual(await topics(), ['clicks']);
});

inBrowser(`the keyboard alone chooses a finding, a time, an exchange and a field${why}`, async (t) => {
  const { page } = await opened(labPath);
  await page.locator('.sections a').last().focus();
  for (const key of ['Tab', 'Enter']) await page.keyboard.press(key);
  t.is(await page.locator('.problem > .text').getAttribute('aria-expanded'), 'false');
  await page.keyboard.press('Enter');
  t.is(await page.locator('.findings > .problem').getAttribute('aria-current'), 'true');
  await page.getByLabel('Selected time, end').press('ArrowLeft');
  t.is(await textOf(page.locator('#found')), '240 of 245');
  await page.locator('#list').press('End');
  await awaitText(page, '#tree', 'ProduceRequest');
  for (const key of ['Home', 'ArrowLeft']) await page.locator('#tree').press(key);
  t.is(await page.getByRole('treeitem').count(), 1);
});

inBrowser(`a chosen file replaces the page, and one that is no capture leaves it${why}`, async (t) => {
  const { page, errors } = await openPage(browser, emptyPath);
  await page.locator('input[type=file]').setInputFiles(labCapture);
  await awaitText(page, '#tree', 'IncrementalAlterConfigsRequest');
  await page.locator('input[type=file]').setInputFiles('LICENSE');
  await awaitText(page, '[role=status]', /^LICENSE/);
  t.is(await textOf(page.locator('h1')), 'lab.pcap');
  t.deepEqual(errors, []);
});

inBrowser(`a report is readable without scripts${why}`, async (t) => {
  const { page } = await openPage(browser, incidentPath, { javaScriptEnabled: false });
  t.regex(await textOf(page.locator('#findings')), /cut retention\.ms/);
  t.true(await page.locator('.band', { hasText: '3600000 (1 hour)' }).isVisible());
  t.true(await page.locator('.still').isVisible());
});

inBrowser(`the id of an exchange in the URL, or a search, leads to it${why}`, async (t) => {
  const [, , third] = (await rowsOf([INCIDENT])) as { id: string }[];
  const { page } = await opened(`${incidentPath}#${third?.id}`);
  t.regex(await textOf(page.locator('#exchange dl')), new RegExp(`show ${third?.id}`));
  await page.getByRole('searchbox', { name: 'Search API' }).fill('terraform-provider describeconfigs orders');
  await page.locator('#list .row').first().click();
  t.regex(await textOf(page.locator('#exchange')), /DescribeConfigs v\d from terraform-provider.*topic orders/);
});

inBrowser(`the search finds all config keys, and principals${why}`, async (t) => {
  for (const [search, args] of [
    ['DescribeConfigs min.insync.replicas', ['--key', 'min.insync.replicas']],
    ['User:alice', ['--principal', 'alice', '--api', 'all']],
  ] as const) {
    const { page } = await opened(`${incidentPath}#search=${encodeURIComponent(search)}`);
    // `--key` also keeps the refusals that may have hidden the key. The search finds only the exchanges that have it.
    const hasKey = (row: unknown) => args[0] !== '--key' || JSON.stringify(row).includes(`"${args[1]}"`);
    const rows = (await rowsOf([...args, INCIDENT])) as { status: string }[];
    const { length } = rows.filter((row) => row.status === 'complete' && hasKey(row));
    t.true(length > 20);
    t.regex(await textOf(page.locator('#found')), new RegExp(`^${length} of `));
  }
});

inBrowser(`names stay text, whatever they hold${why}`, async (t) => {
  const name = `${HOSTILE.join('')}\u202e`;
  const [capture, path] = [join(folder, "<b>it's $HOME.pcap"), join(folder, 'hostile.html')];
  writeFileSync(capture, incident({ topic: name, uploader: name, group: name }));
  await runCli(['report', '-q', capture, '-o', path]);
  for (const javaScriptEnabled of [true, false]) {
    const { page, errors } = await openPage(browser, `${path}#finding=f1`, { javaScriptEnabled });
    if (javaScriptEnabled) await shown(page);
    t.is(await page.locator('img, b, #app script, svg[onload]').count(), 0);
    for (const part of ['.produced .legend', '.lag .legend', ...(javaScriptEnabled ? ['#list'] : [])]) {
      t.true((await textOf(page.locator(part))).includes(`${HOSTILE.join('')}\\u202e`), part);
    }
    // As on a terminal, such a name is quoted in the blocks of topics.
    t.true((await textOf(page.locator('#topics'))).includes(`${JSON.stringify(HOSTILE.join('')).slice(0, -1)}\\u202e"`));
    // No quotes protect this file name in every shell.
    t.regex(await textOf(page.locator('.findings code').first()), / NAME$/);
    if (javaScriptEnabled) {
      await page.locator('#topics .depth0 a', { hasText: 'onerror' }).click();
      await awaitText(page, 'article td', '</script><script>alert(1)</script>');
      t.is(await page.locator('img, b, #app script, svg[onload]').count(), 0);
    }
    t.deepEqual(errors, []);
  }
});

inBrowser(`nothing leaves the page${why}`, async (t) => {
  let asked = 0;
  const server = createServer((_, response) => {
    asked++;
    response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const { page, requests } = await openPage(browser, incidentPath);
  await shown(page);
  t.deepEqual(
    requests.filter((request) => !/^(file|blob|data):/.test(request)),
    [],
  );
  await page.evaluate(`fetch('${url}').catch(() => {})`);
  await page.evaluate(`navigator.sendBeacon('${url}'), new Image().src = '${url}', new Promise((resolve) => setTimeout(resolve, 300))`);
  t.is(asked, 0);
  t.is((await fetch(url)).status, 200);
});

for (const [colorScheme, width] of [
  ['light', 1440],
  ['dark', 390],
] as const) {
  inBrowser(`axe finds nothing in the way of anybody, ${colorScheme}, ${width} pixels wide${why}`, async (t) => {
    for (const path of [
      incidentPath,
      `${incidentPath}#search=describeconfigs+orders`,
      `${labPath}#finding=f1&time=10-50&failed=1&produced=clicks`,
      `${incidentPath}#page=topic+orders`,
      `${incidentPath}#page=broker+1`,
      `${labPath}#subject=topic+clicks&draw=c`,
      emptyPath,
    ]) {
      const { page } = await openPage(browser, path, { colorScheme, viewport: { width, height: 900 } });
      if (path !== emptyPath) await page.locator('#tree, #configs, article').waitFor();
      await page.evaluate(readFileSync('node_modules/axe-core/axe.min.js', 'utf8'));
      // Describing the elements that pass, and copying them out of the page, takes longer than the checks.
      const violations = await page.evaluate<{ id: string; nodes: { html: string }[] }[]>(
        "axe.run({ resultTypes: ['violations'] }).then((results) => results.violations)",
      );
      t.deepEqual(
        violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`),
        [],
      );
      t.true(((await page.evaluate('document.documentElement.scrollWidth')) as number) <= width);
    }
  });
}

inBrowser(`the steps of a chosen client are those of trace, and lead to their exchanges${why}`, async (t) => {
  const { page, errors } = await opened(labPath);
  const steps = (await rowsOf(['trace', labCapture])) as { clientId: string; apiName: string | null; text: string }[];
  const { clientId = '', apiName } = steps.find((step) => step.apiName !== null) ?? {};
  await page.getByLabel('Client', { exact: true }).selectOption(clientId);
  await page.getByLabel('with setup').check();
  await page.locator('#steps tbody a').first().click();
  await page.locator('#exchange', { hasText: apiName ?? '' }).waitFor();
  const texts = steps.flatMap((step) => (step.clientId === clientId ? step.text : []));
  t.deepEqual(await textsOf(page, '#steps tbody bdi'), texts);
  t.deepEqual(errors, []);
});

const STUCK = 'test/data/cluster/poison-record.pcap.gz';
const awaitTitle = (page: Page, title: RegExp) => awaitText(page, 'h1', title);

async function openedReport(name: string, ...words: readonly string[]) {
  const path = join(folder, name);
  await runCli(['report', '-q', ...words, '-o', path]);
  return opened(path);
}

inBrowser(`clicks lead from a finding to a group, a topic and a broker, and the Back button returns${why}`, async (t) => {
  const { page, errors } = await openedReport('stuck.html', STUCK);
  await page.locator('#findings a[href*="page=group"]').first().click();
  await awaitTitle(page, /^Group "/);
  t.true((await textsOf(page, 'h2')).includes('Offsets'));
  await page.getByRole('link', { name: 'signups', exact: true }).first().click();
  await awaitTitle(page, /^Topic "signups"/);
  await page
    .locator('section', { hasText: /^Partitions/ })
    .locator('td[data-heading=leader] a')
    .first()
    .click();
  await awaitTitle(page, /^Broker \d/);
  // The tab's title changes after the page's.
  await page.waitForFunction('document.title.startsWith("broker")');
  t.regex(await page.title(), /^broker \d – poison-record/);

  const pasted = await opened(page.url().slice('file://'.length));
  t.is(await textOf(pasted.page.locator('article')), await textOf(page.locator('article')));
  for (const title of [/^Topic "signups"/, /^Group "/, /^poison-record/]) {
    await page.goBack();
    await awaitTitle(page, title);
  }
  t.deepEqual(errors, []);
});

inBrowser(`the keyboard opens a page at its top, and returns to the link that was followed${why}`, async (t) => {
  const { page } = await opened(incidentPath);
  const link = page.locator('#topics').getByRole('link', { name: 'orders', exact: true });
  await link.focus();
  const top = await page.evaluate('scrollY');
  t.true(Number(top) > 0);
  await link.press('Enter');
  await page.locator('h1:focus', { hasText: 'Topic "orders"' }).waitFor();
  t.is(await page.evaluate('scrollY'), 0);
  await page.goBack();
  await page.locator('#topics a:focus', { hasText: 'orders' }).waitFor();
  t.is(await page.evaluate('scrollY'), top);
});

const topOf = async (page: Page, selector: string) => (await page.locator(selector).first().boundingBox())?.y ?? Number.NaN;

inBrowser(`a chart fades no line for one that is too small to see, and a narrow band has its value in brief${why}`, async (t) => {
  const { page } = await openedReport('retention.html', 'captures/incident-orders-retention.pcap.gz');
  t.is(await page.locator('.network .faded').count(), 0);

  const cut = page.locator('.band.harmful span:visible').first();
  t.is(await textOf(cut), '3600000 (1 hour)');
  await page.setViewportSize({ width: 390, height: 800 });
  t.is(await textOf(cut), '1 hour');
});

inBrowser(`every root cause has a line above the charts, and every finding a span that selects it${why}`, async (t) => {
  const { page, errors } = await openedReport('log-dir.html', 'test/data/findings/one-log-dir-is-offline.pcap.gz');
  t.deepEqual(await textsOf(page, '#findings .severity'), ['problem', 'symptom', 'symptom', 'notice']);
  t.deepEqual((await textsOf(page, '.span label')).sort(), (await textsOf(page, '#findings .text bdi')).sort());
  const notice = page.locator('#findings > .findings > .notice');
  t.true(((await notice.boundingBox())?.height ?? 0) < 30);
  // The brokers of the notice are not faded in favour of the problem's.
  t.is(await page.locator('.latency .faded').count(), 0);

  await page.locator('.span.notice label').click();
  t.regex(await notice.innerText(), /delayed by up to 14\.8 s.*Seen.*Produce/s);
  t.is(await page.locator('.latency .highlight').getAttribute('x'), await page.locator('.span.notice > :first-child').getAttribute('x'));
  t.is(await page.locator('#findings > .findings > .expanded').count(), 2);
  await page.locator('.span.symptom button').first().click();
  t.is(await page.locator('.findings .findings > [aria-current=true] .details').count(), 1);
  t.deepEqual(errors, []);
});

inBrowser(`many findings leave the charts on the first screen, and the other titles follow below${why}`, async (t) => {
  const capture = join(folder, 'many-findings.pcap');
  const errorCodes = [2, 10, 17, 18, 19, 21, 29, 32, 43, 44, 56, 87];
  const write = (port: number, at: number) => produce(at, { [`t${port}-0`]: { records: [batch(1)], errorCode: errorCodes[port] ?? 0 } });
  const writerOf = (port: number) => connectionOnPort(`app${'x'.repeat(port)}`, port, ...range(20).map((at) => write(port, at)));
  writeFileSync(capture, captureOf(...range(24).map(writerOf)));
  const { page } = await openedReport('many-findings.html', capture);
  t.true((await topOf(page, '.chart')) < 800);
  t.is(await page.locator('#findings + #timeline + #more-findings').count(), 1);
  t.is(await page.locator('.findings .text').count(), errorCodes.length);
  t.is(await page.locator('.span').count(), errorCodes.length);
  await page.getByRole('link', { name: 'Also 4 more problems, below the charts' }).click();
  await page.locator('#more-findings:focus').waitFor();
});

for (const [what, capture, client, api] of [
  ['the first finding', INCIDENT, 'terraform-provider', 'IncrementalAlterConfigs'],
  ['the first DescribeConfigs if there is no finding', 'captures/kafka2.8-franz-v4.pcap', 'kgo-v4', 'DescribeConfigs'],
] as const) {
  inBrowser(`the trace and the byte view open on ${what}${why}`, async (t) => {
    const { page } = await openedReport('defaults.html', capture);
    t.is(await page.locator('#steps select').inputValue(), client);
    t.regex(await textOf(page.locator('#exchange h3')), new RegExp(`^${api} v\\d from ${client} `));
    t.is(await page.evaluate('scrollY'), 0);
    await page.locator('#exchanges').getByRole('searchbox').first().fill('ApiVersions');
    await awaitText(page, '#exchange h3', 'ApiVersions');
  });
}

for (const refusedHost of ['10.0.0.8', '10.0.0.9']) {
  inBrowser(`of two hosts with one client id, the trace opens on ${refusedHost} if its writes were refused${why}`, async (t) => {
    const connections = ['10.0.0.8', '10.0.0.9'].map((host, index) => {
      const errorCode = errorCodeOf(host === refusedHost ? 'MESSAGE_TOO_LARGE' : 'NONE');
      const script = range(20).map((at) => produce(at, { 'orders-0': { records: [batch(1)], errorCode } }));
      return { client: `${host}:${5000 + index}`, script };
    });
    const { page } = await openedReport('two-hosts.html', scratchFile(t, 'two-hosts.pcap', captureOf(...connections)));
    t.is(await page.locator('#steps select').inputValue(), `writer@${refusedHost}`);
  });
}

inBrowser(`the trace, the evidence and the lane agree with a finding about one of two members with one client id${why}`, async (t) => {
  const { page } = await openedReport('namesakes.html', scratchFile(t, 'namesakes.pcap', captureOf(...restartsBesideNamesake())));
  t.is(await page.locator('#steps select').inputValue(), `app@${RESTARTING_HOST}`);
  t.true((await textOf(page.locator('#exchange dl'))).includes(RESTARTING_HOST));
  t.regex(await textOf(page.locator('#findings')), /rebalanced 8 times/);
  t.regex(await textOf(page.locator('#timeline')), /8 rebalances/);

  await page.locator('#findings').getByRole('link', { name: 'app' }).first().click();
  await page.getByRole('link', { name: 'Show its trace' }).click();
  await page.locator('#steps:focus').waitFor();
  t.is(await page.locator('#steps select').inputValue(), `app@${RESTARTING_HOST}`);
});

inBrowser(`the link to each section has the name of that section${why}`, async (t) => {
  const { page } = await opened(incidentPath);
  const links = await page.locator('.sections a').all();
  t.true(links.length > 8);
  for (const link of links) {
    const section = page.locator(`#${new URLSearchParams((await link.getAttribute('href'))?.slice(1)).get('section')}`);
    t.is(await textOf(link), (await section.getAttribute('aria-label')) ?? (await textOf(section.locator('h2').first())));
  }
});

for (const width of [1440, 390]) {
  inBrowser(`the section links stay in sight and keep the view, and Back returns to each place, ${width} pixels wide${why}`, async (t) => {
    const { page, errors } = await openPage(browser, `${labPath}#time=10-50`, { viewport: { width, height: 600 } });
    await shown(page);
    const departures: { link: Locator; top: unknown }[] = [];
    for (const [link, target] of [
      [page.locator('.sections').getByRole('link', { name: 'Topics' }), '#topics'],
      [page.locator('.sections').getByRole('link', { name: 'Changes' }), '#changes'],
      [page.locator('#changes').getByRole('link', { name: /exchange/ }), '#exchange'],
    ] as const) {
      await link.first().focus();
      departures.push({ link: link.first(), top: await page.evaluate('scrollY') });
      await page.keyboard.press('Enter');
      await page.locator(`${target}:focus`).waitFor();
      t.is(await topOf(page, '.sections'), 0);
      t.is(Math.round(await topOf(page, target)), 40);
      await page.waitForURL((url) => url.hash.includes('time=10-50') && !url.hash.includes('section'));
    }
    for (const { link, top } of departures.reverse()) {
      await page.goBack();
      await link.and(page.locator(':focus')).waitFor();
      t.is(await page.evaluate('scrollY'), top);
    }
    t.deepEqual(errors, []);
  });
}

inBrowser(`Back returns to the place on a subject's page at which the reader left for the report${why}`, async (t) => {
  const { page } = await openPage(browser, `${incidentPath}#page=topic+orders`, { viewport: { width: 1440, height: 600 } });
  await shown(page);
  await page.evaluate(`scrollTo(0, 200), document.querySelector('nav a').click()`);
  await page.locator('.sections').waitFor();
  await page.goBack();
  await awaitTitle(page, /^Topic "orders"/);
  t.is(await page.evaluate('scrollY'), 200);
});

inBrowser(`a chart names the captured broker, has a gap while it is down, and averages over the other times${why}`, async (t) => {
  const capture = join(folder, 'restart.pcap');
  writeFileSync(capture, restartOfCapturedBroker());
  const { page } = await openedReport('restart.html', capture);
  t.is(await textOf(page.locator('.produced .label p')), 'Produced at broker 1 records/s');
  t.deepEqual(await textsOf(page, '.produced .band'), ['broker down, and the others not captured']);
  t.is((await page.locator('.produced .outline').getAttribute('d'))?.match(/M/g)?.length, 2);
  t.deepEqual(await textsOf(page, '.produced .number'), ['20']);
});

inBrowser(`a redacted report and a dropped capture have the links too${why}`, async (t) => {
  const redacted = await openedReport('redacted.html', '--redact', STUCK);
  const dropped = await openPage(browser, emptyPath);
  await dropped.page.locator('input[type=file]').setInputFiles(STUCK);
  for (const [{ page, errors }, commands] of [
    [redacted, 0],
    [dropped, 1],
  ] as const) {
    await page.locator('#findings a[href*="page=topic"]').first().click();
    await awaitTitle(page, commands === 0 ? /^Topic "topic-/ : /^Topic "signups"/);
    t.is(await page.locator('article code').count(), commands);
    t.deepEqual(errors, []);
  }
});

inBrowser(`the directory opens to the clients of a service, and to the names beyond its first${why}`, async (t) => {
  const writerOf = (id: string, port: number) => connectionOnPort(id, port, produce(1, { [`t${port}-0`]: { records: [batch(1)] } }));
  const { page } = await openedScene('services', captureOf(...range(25).map((port) => writerOf(`cart-${port}`, port))));
  const directory = page.locator('#directory');
  t.is(await directory.getByRole('link', { name: /^(t|cart-)\d+$/ }).count(), 20);
  await directory.getByRole('button', { name: 'and 5 more' }).click();
  await directory.getByRole('link', { name: 't24' }).waitFor();
  await directory.getByRole('button', { name: 'cart-* (25 client ids)' }).click();
  await directory.getByRole('link', { name: 'cart-24' }).click();
  await awaitTitle(page, /^Client "cart-24"/);
});

inBrowser(`the search finds a name whose page is left out, which shows its command${why}`, async (t) => {
  const { page } = await openedScene('many', manyTopics(4900));
  await page.getByLabel('Search names').fill('t4899');
  await page.locator('#directory').getByRole('link').click();
  await awaitText(page, 'article code', /^kafka-dissect describe topic t4899 .*many\.pcap$/);
  await page.evaluate(`location.hash = 'page=topic+other'`);
  await awaitTitle(page, /not in this report/);
  t.is(await page.locator('article').count(), 0);
});

function openedScene(name: string, capture: Uint8Array) {
  const path = join(folder, `${name}.pcap`);
  writeFileSync(path, capture);
  return openedReport(`${name}.html`, path);
}

/** Client "producer-1" writes to seven topics, to each from another host, and the least to "t6". Topic "idle" is only listed. */
function sevenTopics(): Uint8Array {
  const topics = ['t0', 't1', 't2', 't3', 't4', 't60', 't6'];
  const writes = (topic: string, records: number) =>
    range(20).map((second) => produce(second, { [`${topic}-0`]: { records: [batch(records)] } }));
  return captureOf(
    connectionOnPort('ui', 100, topicNames(0, ...topics, 'idle')),
    ...topics.map((topic, at) => ({ ...connectionOnPort('producer-1', at, writes(topic, 10 - at)), client: `10.7.0.${at + 1}:5000` })),
  );
}

inBrowser(`a topic that isn't among the drawn ones is drawn from its page, and only its exchanges are listed${why}`, async (t) => {
  const { page, errors } = await openedScene('seven', sevenTopics());
  t.false((await textsOf(page, '.produced .legend bdi')).includes('t6'));
  await page.locator('#topics').getByRole('link', { name: 't6', exact: true }).click();
  await page.getByRole('link', { name: 'Draw its charts' }).click();
  await page.locator('#subject:focus .produced .outline').waitFor({ state: 'attached' });
  t.regex(await textOf(page.locator('#subject .legend')), /^producer-1 4(\.\d)?$/);
  await page.goBack();
  await page.getByRole('link', { name: 'List its 21 exchanges' }).click();
  await page.locator('#exchanges:focus').waitFor();
  t.is(await textOf(page.locator('#found')), '21 of 141');
  t.deepEqual(await textsOf(page, '.titles span'), ['Time', 'Client', 'Broker', 'Request', 'Result', 'Latency']);
  t.regex((await textsOf(page, '#list .row:last-child > *')).join(' | '), /producer-1 \| broker 1 \| Produce t6-0/);
  await page.locator('#exchanges').getByRole('button', { name: 'topic t6' }).click();
  t.is(await textOf(page.locator('#found')), '141 of 141');
  t.deepEqual(errors, []);
});

inBrowser(`a search below the charts draws a subject, or says that it has no series${why}`, async (t) => {
  const { page } = await openedScene('seven', sevenTopics());
  const search = page.getByRole('searchbox', { name: /^Draw/ });
  await search.fill('t6');
  t.deepEqual(await textsOf(page, '#subject .matches a'), ['topic t6', 'topic t60']);
  await search.fill('10.7.0.2');
  await page.locator('#subject .matches a').click();
  await awaitText(page, '#subject .legend', /^t1 /);
  await search.fill('idle');
  await page.locator('#subject .matches a').click();
  await awaitText(page, '#subject .empty', 'Nothing to draw: this report has no records written or fetched for this topic.');
  await page.getByRole('link', { name: 'Its page' }).click();
  await awaitText(page, '.actions', 'No chart in this report');
  t.pass();
});

inBrowser(`a client's address is found by the search and on its topic's page, and leads to the host${why}`, async (t) => {
  const { page } = await openedScene('seven', sevenTopics());
  await page.getByLabel('Search names').fill('10.7.0.7');
  await page.locator('#directory').getByRole('link').click();
  await page.locator('article').getByRole('link', { name: 't6', exact: true }).first().click();
  await awaitTitle(page, /^Topic "t6"/);
  await page.locator('article').getByRole('link', { name: '10.7.0.7' }).first().click();
  await page.getByRole('link', { name: 'Show its trace' }).click();
  await page.locator('#steps:focus').waitFor();
  t.regex(await page.getByLabel('Client', { exact: true }).inputValue(), /10\.7\.0\.7/);
  t.is(await textOf(page.locator('#found')), '20 of 141');
});

inBrowser(`the blocks of topics are searched, and a service's name leads to its clients${why}`, async (t) => {
  const writerOf = (port: number) =>
    connectionOnPort(`cart-${port}`, port, produce(1, { 'carts-0': { records: [batch(1)], baseOffset: port } }));
  const other = connectionOnPort('billing', 9, produce(1, { 'bills-0': { records: [batch(1)] } }));
  const { page } = await openedScene('carts', captureOf(...range(4).map(writerOf), other));
  await page.locator('#topics').getByRole('searchbox').fill('cart-');
  t.deepEqual(await textsOf(page, '#topics .depth0'), ['carts']);
  await page.locator('#topics').getByRole('link', { name: 'cart-*' }).click();
  await awaitTitle(page, /^Service cart-\*/);
  await page.getByRole('link', { name: 'cart-2' }).click();
  await awaitTitle(page, /^Client "cart-2"/);
});

inBrowser(`"Choose one to draw" focuses the search, where Enter draws the first match${why}`, async (t) => {
  const writes = range(20).map((at) => produce(at, { [`t${at}-0`]: { records: [batch(1)] } }));
  const { page } = await openedScene('undrawn', captureOf(connectionOnPort('shop', 1, ...writes)));
  await page.getByRole('link', { name: 'Choose one to draw' }).first().click();
  const search = page.locator('#subject input:focus');
  t.is(await search.getAttribute('tabindex'), null);
  await search.fill('t19');
  await page.keyboard.press('Enter');
  await awaitText(page, '#subject .chip', /^topic t19/);
});

inBrowser(`the list of exchanges shows a broker's whole address on a phone${why}`, async (t) => {
  const writer = connectionOnPort('shop', 1, produce(1, { 'orders-0': { records: [batch(1)] } }));
  const { page } = await openedScene('address', captureOf({ ...writer, server: '10.179.100.200:9092' }));
  await page.setViewportSize({ width: 390, height: 844 });
  const cell = page.locator('#list .row > :nth-child(3)');
  t.is(await textOf(cell), '10.179.100.200:9092');
  t.true(await cell.evaluate(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth));
});

inBrowser(`the overrides of many topics have a row for each value${why}`, async (t) => {
  const { page } = await opened(incidentPath);
  await page.locator('#overrides td').first().waitFor();
  t.deepEqual(await textsOf(page, '#overrides th'), ['key', 'value', 'resources', 'note']);
  t.regex((await textsOf(page, '#overrides td')).join(' | '), /cleanup\.policy \| compact \| (\d+ topics:|topic) \S+/);
});
