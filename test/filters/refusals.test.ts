import test, { type ExecutionContext } from 'ava';
import { captureOf, describeConfigs, describeTogether, frame, type Raw, type ScriptedExchange } from '../helpers/lab.ts';
import { runCli } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const TOPIC_AUTHORIZATION_FAILED = 29;
const KEY = ['--key', 'retention.ms'];

const refused = (topic: string, keys: readonly string[] | null) =>
  describeConfigs(1, `topic:${topic}`, [], { keys, errorCode: TOPIC_AUTHORIZATION_FAILED });
const answered = (topic: string) => describeConfigs(1, `topic:${topic}`, [{ key: 'segment.ms', value: '604800000' }]);

/** The exchange as in a capture that lacks the last key of the request. */
function withoutEndOfRequest({ api, version, request, response }: ScriptedExchange): Raw[] {
  const header = { correlationId: 7, clientId: 'tool' };
  const bytes = frame(api, version, 'request', header, request);
  return [
    { from: 'client', at: 1, bytes: bytes.subarray(0, -12) },
    { from: 'client', at: 1, bytes: bytes.subarray(-12), isMissing: true },
    { from: 'server', at: 2, bytes: frame(api, version, 'response', header, response ?? {}) },
  ];
}

async function formatsWithRefusal(t: ExecutionContext, script: readonly (ScriptedExchange | Raw)[], filter: readonly string[]) {
  const file = scratchFile(t, 'a.pcap', captureOf({ script }));
  const formats: string[] = [];
  for (const format of FORMATS) {
    const { stdout } = await runCli(['-f', format, ...filter, file]);
    if (stdout.includes('TOPIC_AUTHORIZATION_FAILED')) formats.push(format);
  }
  return formats;
}

const FORMATS = ['table', 'ndjson', 'tree', 'line', 'configs'];

for (const [title, script, filter, isKept] of [
  ['all keys', [refused('orders', null)], KEY, true],
  ['an empty list of keys', [refused('orders', [])], KEY, true],
  ['the key', [refused('orders', ['retention.ms'])], KEY, true],
  ['other keys', [refused('orders', ['segment.ms'])], KEY, false],
  ['all keys, with --error', [refused('orders', null)], [...KEY, '--error'], true],
  ['any key, with --non-default', [refused('orders', ['segment.ms'])], ['--non-default'], true],
  ['the key, with --non-default', [refused('orders', ['retention.ms'])], [...KEY, '--non-default'], true],
  ['other keys, with --non-default', [refused('orders', ['segment.ms'])], [...KEY, '--non-default'], false],
  ['the selected topic among others', [describeTogether(answered('audit'), refused('orders', null))], [...KEY, '--topic', 'orders'], true],
  [
    'another topic than the selected one',
    [describeTogether(answered('audit'), refused('orders', null))],
    [...KEY, '--topic', 'audit'],
    false,
  ],
  ['other keys, beside all keys of another topic', [describeTogether(answered('audit'), refused('orders', ['segment.ms']))], KEY, false],
  ['a topic that is named twice', [describeTogether(refused('orders', null), refused('orders', ['segment.ms']))], KEY, true],
  ['keys of which the capture lacks one', withoutEndOfRequest(refused('orders', ['segment.ms', 'retention.ms'])), KEY, true],
] as const) {
  test(`a filter for configs ${isKept ? 'keeps' : 'drops'} the refusal of ${title}, in every format`, async (t) => {
    t.deepEqual(await formatsWithRefusal(t, script, filter), isKept ? FORMATS : []);
  });
}
