import test from 'ava';
import { FILTER_NAMES, filterWords, redactedCommand, withPlaceholders } from '../../src/base/text/filter-words.ts';
import { Filter } from '../../src/filters/filter.ts';
import type { FilterOptions } from '../../src/filters/filter-options.ts';
import { describe } from '../../src/library/analyses.ts';
import { runCli } from '../helpers/run-cli.ts';

const CAPTURE = 'captures/kafka2.8-franz-v4.pcap';

/** Every name contains `secret`, and every address begins with `10.`. */
// biome-ignore format: a table
const EXAMPLES: Required<FilterOptions> = {
  clientId: 'secret', principal: 'secret', client: '10.0.0.9', server: '10.0.0.1', resource: 'topic:secret', topic: 'secret', group: 'secret',
  key: 'retention.ms', nonDefault: true, error: '29', status: 'complete', apiVersion: '4', slowerThan: '1s', delayedBy: '1s',
  stream: '0', correlationId: '1', since: '+0s', until: '+1s', localTime: true,
};

test('every filter option selects something, except the time zone', (t) => {
  const withoutEffect = FILTER_NAMES.filter((name) => Filter.of({ [name]: EXAMPLES[name] }) === null);
  t.deepEqual(withoutEffect, ['localTime']);
});

test('redacted commands hide the names and addresses in filter options, and keep the other values', (t) => {
  const options = filterWords(EXAMPLES);
  const harmless = options.filter(([, value = '']) => !/secret|^10\./.test(value));

  t.deepEqual(redactedCommand({ words: [], options }).options, [...harmless, ['--redact']]);
  t.notRegex(withPlaceholders(options).join(), /secret|10\./);
});

test.serial('the command describe and the function refuse the same filter options', async (t) => {
  const accepted: string[] = [];
  for (const name of FILTER_NAMES) {
    const filter = { [name]: EXAMPLES[name] };
    const words = filterWords(filter).flat() as string[];
    const refusal = `describe has no option ${words[0]}`;

    const { stderr } = await runCli(['describe', ...words, CAPTURE]);
    const failure = await describe(CAPTURE, { filter }).then(() => '', String);
    t.is(failure.includes(refusal), stderr.includes(refusal), name);
    if (!stderr.includes(refusal)) accepted.push(name);
  }
  t.deepEqual(accepted, ['clientId', 'client', 'resource', 'topic', 'group', 'key', 'nonDefault', 'since', 'until', 'localTime']);
});
