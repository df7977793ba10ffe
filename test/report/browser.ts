import { spawnSync } from 'node:child_process';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

/** Flags that turn off Chromium's own background network traffic, its first-run setup and GPU use. */
const QUIET = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
  '--disable-gpu',
];

/**
 * The path of an installed Chromium, or null if there is none. The headless shell is preferred: it has the same engine, but doesn't build a
 * window with a toolbar for each browser context.
 */
export const chromiumPath: string | null =
  ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
    .map((name) => spawnSync('which', [name], { encoding: 'utf8' }).stdout.trim())
    .find(Boolean) ?? null;

export function launchBrowser(): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath as string, args: QUIET });
}

/** An open browser page, with the errors that it has reported and the URLs that it has requested. */
export interface OpenPage {
  readonly page: Page;
  readonly errors: string[];
  readonly requests: string[];
}

export async function openPage(browser: Browser, path: string, options: BrowserContextOptions = {}): Promise<OpenPage> {
  const page = await (await browser.newContext(options)).newPage();
  const [errors, requests]: [string[], string[]] = [[], []];
  page.on('pageerror', ({ message }) => errors.push(message));
  // Console errors include Content Security Policy violations.
  page.on('console', (line) => line.type() === 'error' && errors.push(line.text()));
  page.on('request', (request) => requests.push(request.url()));
  await page.goto(`file://${path}`);
  return { page, errors, requests };
}

/** Waits until the report is shown. */
export async function shown(page: Page, timeout = 60_000): Promise<void> {
  await page.locator('html[data-ready]').waitFor({ state: 'attached', timeout });
}
