import { execFileSync, spawnSync } from 'node:child_process';
import test from 'ava';
import { records } from '../../src/index.ts';

const withTshark = spawnSync('tshark', ['-v']).status === 0 ? test : test.skip;
const WRITTEN = 'captures/incident-max-message-bytes.pcap.gz';
const FETCHED = 'test/data/findings/acknowledged-then-lost.pcap.gz';

function fieldsOf(capture: string, filter: string, ...fields: string[]): string[][] {
  const words = ['-n', '-r', capture, '-Y', filter, '-T', 'fields', ...fields.flatMap((field) => ['-e', field])];
  const lines = execFileSync('tshark', words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'], maxBuffer: 1 << 26 }).trimEnd();
  return lines.split('\n').map((line) => line.split('\t'));
}

/** `VALUE OFFSET` of each record in these versions of an API. */
async function rowsOf(capture: string, isWritten: boolean, apiVersion: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { role, value, valueEncoding, offset } of records(capture, { showRecords: true, filter: { apiVersion } }))
    if ((role === 'producer') === isWritten) found.push(`${Buffer.from(value ?? '', valueEncoding).toString('hex')} ${offset}`);
  return found.sort();
}

withTshark('written records have the values that tshark shows, and the offsets that it shows in the responses', async (t) => {
  // Each request of this capture has one partition.
  const results = fieldsOf(WRITTEN, 'kafka.api_key == 0 && kafka.request_frame && kafka.error == 0', 'kafka.request_frame', 'kafka.offset');
  const offsets = new Map(results.map(([request, offset = '']) => [request, Number.parseInt(offset, 10)]));
  const requests = fieldsOf(WRITTEN, 'kafka.api_key == 0 && kafka.message_value', 'frame.number', 'kafka.message_value');
  const expected = requests.flatMap(([packet, values = '']) => {
    const baseOffset = offsets.get(packet);
    return values.split(',').map((value, index) => `${value} ${baseOffset === undefined ? null : baseOffset + index}`);
  });
  t.true(expected.length >= 30);
  t.deepEqual(await rowsOf(WRITTEN, true, '0-8'), expected.sort());
});

withTshark('fetched records have the values that tshark shows', async (t) => {
  const responses = fieldsOf(FETCHED, 'kafka.api_key == 1 && kafka.message_value', 'kafka.message_value', 'kafka.response.version');
  const expected = responses.flatMap(([values = '']) => values.split(','));
  // tshark 4.0 decodes Fetch up to version 11, and 4.4 up to version 16 (`kafka_apis` in packet-kafka.c).
  const newestVersion = Math.max(...responses.map(([, version = '']) => Number.parseInt(version, 10)));

  t.true(expected.length > 100);
  t.deepEqual(
    (await rowsOf(FETCHED, false, `0-${newestVersion}`)).map((row) => row.split(' ')[0]),
    expected.sort(),
  );
});
