import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';

for (const words of [
  ['summary', '--full', '-f', 'markdown'],
  ['summary', '-f', 'table'],
  ['-f', 'tree'],
])
  test(`the commands that ${words.join(' ')} suggests have no folders with --redact`, async (t) => {
    const keyLog = 'test/data/answers/tls/keylog-client-side-only.keys';
    const { stdout, stderr } = await runCli([...words, '--redact', '--keylog', keyLog, 'test/data/findings/refused-sizes-vary.pcap.gz']);
    const commands = (stdout + stderr).match(/kafka-dissect .*--redact.*/g)?.join('\n') ?? '';
    t.regex(commands, /--keylog keylog-client-side-only.keys refused-sizes-vary.pcap.gz/);
    t.notRegex(commands, /test\/data/);
  });
