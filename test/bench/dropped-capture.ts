import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { launchBrowser, openPage, shown } from '../report/browser.ts';
import type { RunCost } from './measure.ts';

const REPORT_MILLIS = 600_000;

/**
 * Loads a capture into the empty report page in a browser and waits for the report. The CPU time and memory are those of the renderer
 * process, which runs the page and its worker.
 */
export async function droppedCaptureCost(capture: string): Promise<RunCost> {
  const browser = await launchBrowser();
  try {
    const { page } = await openPage(browser, resolve('dist/report.html'));
    const system = await browser.newBrowserCDPSession();
    const begun = performance.now();
    await page.locator('input[type=file]').first().setInputFiles(capture);
    await shown(page, REPORT_MILLIS);
    const wallSeconds = (performance.now() - begun) / 1000;
    const { processInfo } = await system.send('SystemInfo.getProcessInfo');
    const renderers = processInfo.filter(({ type }) => type === 'renderer');
    const cpuSeconds = Math.max(...renderers.map(({ cpuTime }) => cpuTime));
    return { wallSeconds, cpuSeconds, peakMegabytes: Math.max(...renderers.map(({ id }) => peakMegabytes(id))) };
  } finally {
    await browser.close();
  }
}

/** Reads the peak resident memory of a process from Linux's VmHWM (proc_pid_status(5)). */
function peakMegabytes(id: number): number {
  const [, kilobytes] = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${id}/status`, 'utf8')) ?? [];
  return Number(kilobytes) / 1000;
}
