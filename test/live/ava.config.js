/** The AVA configuration for `npm run test:live`. It runs one test file at a time, so only one broker runs at a time. */
// biome-ignore lint/style/noDefaultExport: AVA asks for it
export default {
  files: ['dist/test/live/*.live.js'],
  concurrency: 1,
  timeout: '5m',
  // Worker threads do not receive signals, and the tests need them to stop their child processes.
  workerThreads: false,
};
