/** The AVA configuration for the tests under Wine. They share one console, so they run one at a time. */
// biome-ignore lint/style/noDefaultExport: AVA asks for it
export default { files: ['dist/test/windows/*.wine.js'], serial: true, timeout: '5m', workerThreads: false };
