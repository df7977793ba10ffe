const { process: node, navigator: browser } = globalThis as { process?: { platform: string }; navigator?: { userAgent: string } };

/** Whether this program runs on Windows. In a report that is the reader's system, which need not be the one that wrote the report. */
export const IS_WINDOWS = node === undefined ? /Windows/.test(browser?.userAgent ?? '') : node.platform === 'win32';
