// Commands in the report: one click selects one, and the clipboard then has nothing else.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { Browser, Page } from 'playwright-core';
import { helpPassages } from '../../src/report/help-commands.ts';
import { connectionOnPort } from '../helpers/group-lab.ts';
import { alter, captureOf, describeConfigs } from '../helpers/lab.ts';
import { runInProcess } from '../helpers/run-cli.ts';
import { chromiumPath, launchBrowser, openPage, shown } from './browser.ts';
import { captureFile, pageOf, removeCaptures } from './incident.ts';

// Needs its own process: its hooks start and clean up a browser.

const DENIED = 'test/data/configs/write-denied.pcap.gz';
const NOT_THE_COORDINATOR = 'test/data/progress/not-the-coordinator.pcap.gz';
const SET = 0;

const inBrowser = chromiumPath === null ? test.skip : test.serial;
const why = chromiumPath === null ? " (skipped: Chromium isn't installed)" : '';
const folder = mkdtempSync(join(tmpdir(), 'kafka-dissect-page-'));
let browser: Browser;

test.before(async () => {
  if (chromiumPath !== null) browser = await launchBrowser();
});
test.after.always(async () => {
  await browser?.close();
  removeCaptures();
  rmSync(folder, { recursive: true, force: true });
});

async function opened(html: string): Promise<Page> {
  const path = join(folder, 'report.html');
  writeFileSync(path, html);
  // The window is so narrow that the commands are wrapped.
  const { page } = await openPage(browser, path, { viewport: { width: 400, height: 768 } });
  await shown(page);
  return page;
}

/** Clicks a command, copies the selection, and returns what is pasted into a text area. */
async function pasted(page: Page, selector: string): Promise<string> {
  await page.locator(selector).first().click();
  await page.keyboard.press('ControlOrMeta+C');

  await page.evaluate(`document.body.append(document.createElement('textarea'))`);
  const textArea = page.locator('textarea').last();
  await textArea.press('ControlOrMeta+V');
  return textArea.inputValue();
}

inBrowser(`a click selects exactly a command of a finding's advice, also in a redacted report${why}`, async (t) => {
  const plain = await pasted(await opened((await pageOf(DENIED)).html), '[data-label=Do] code');
  t.regex(plain, /^kafka-acls --bootstrap-server BROKER --add --allow-principal User:\w+ --operation AlterConfigs --topic invoices$/);

  const redacted = await pasted(await opened((await pageOf('--redact', DENIED)).html), '[data-label=Do] code');
  t.regex(
    redacted,
    /^kafka-acls --bootstrap-server BROKER --add --allow-principal User:[\w-]+ --operation AlterConfigs --topic topic-\w+$/,
  );
});

inBrowser(`a command in the hint of a filter is not wrapped for the terminal that wrote the report${why}`, async (t) => {
  const path = join(folder, 'written.html');
  await runInProcess(['report', '--group', 'some-absent-group', '-o', path, NOT_THE_COORDINATOR], { columns: 60, rows: 50 });
  const { page } = await openPage(browser, path);
  await shown(page);
  t.is(await pasted(page, '.banner code'), 'kafka-consumer-groups --bootstrap-server BROKER --describe --state --group some-absent-group');
});

test('a long value in a command is not cut', async (t) => {
  const topic = 't'.repeat(300);
  const read = describeConfigs(1, `topic:${topic}`, [{ key: 'retention.ms', value: '604800000' }]);
  const cut = alter(2, `topic:${topic}`, [['retention.ms', SET, '1000']]);
  const { report } = await pageOf(captureFile(captureOf(connectionOnPort('ops', 1, read, cut))));

  const commands = report.findings.flatMap(({ lines }) => lines.flatMap(({ passages = [] }) => passages));
  t.true(commands.some(({ text }) => text.includes(` --topic ${topic} `)));
});

test('a command in a help text has ordinary spaces and no link, and the other words keep their links', (t) => {
  const group = ['billing', 'group billing'] as const;
  const text = [
    'Nothing from ',
    group,
    '. Run kafka-consumer-groups\u00a0--bootstrap-server\u00a0BROKER\u00a0--describe\u00a0--group\u00a0',
    group,
    ' twice.',
  ];
  t.deepEqual(helpPassages(text), [
    { text: ['Nothing from ', group, '. Run '], isCommand: false },
    { text: ['kafka-consumer-groups --bootstrap-server BROKER --describe --group billing'], isCommand: true },
    { text: [' twice.'], isCommand: false },
  ]);
});
