import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';

async function view(...options: string[]): Promise<string> {
  const { stdout } = await runInProcess(['--no-color', ...options, 'captures/kafka2.8-franz-v4.pcap'], { columns: 80, rows: 24 });
  return stdout.toString();
}

test('the default tree shortens a description that does not fit, and omits it if less than half fits', async (t) => {
  const text = await view();
  t.regex(text, /request_api_version .*\] version of the API being i\.\.\.\n/);
  t.regex(text, /ThrottleTimeMs .*B\]\n/);
});

test('an empty line precedes the response in the default view, but not with -f tree', async (t) => {
  t.regex(await view(), /\n\nDescribeConfigsResponse message/);
  t.notRegex(await view('-f', 'tree'), /\n\nDescribeConfigsResponse message/);
});
