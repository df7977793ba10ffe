import { runInProcess } from '../dist/test/helpers/run-cli.js';

process.on('message', async (args) => process.send(await runInProcess(args)));
