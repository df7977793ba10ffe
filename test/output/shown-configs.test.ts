import test from 'ava';
import { shownResources } from '../../src/output/shown-configs.ts';
import { configEntries } from '../../src/protocol/decode/configs.ts';
import { decodeFrame } from '../../src/protocol/decode/decode-frame.ts';
import { resourceEntries } from '../../src/protocol/decode/resources.ts';
import { describeConfigs, describeTogether, frame } from '../helpers/lab.ts';
import { planOf } from '../helpers/messages.ts';

/** The cache outlives a test, so no other test may use these values. */
const CONFIGS = [
  { key: 'retention.ms', value: '7001', source: 1 },
  { key: 'segment.ms', value: '7002', source: 1 },
];

/** The configs of the last two of four equal topics, if a filter leaves out the config at `hiddenPosition` in each. */
function lastTwoLists(hiddenPosition: number, showSecrets: boolean) {
  const exchange = describeTogether(...['a', 'b', 'c', 'd'].map((topic) => describeConfigs(0, `topic:${topic}`, CONFIGS)));
  const bytes = Buffer.from(frame(32, 4, 'response', { correlationId: 1 }, exchange.response ?? {}));
  const response = decodeFrame(planOf(32, 4, 'response'), bytes, 0, bytes.length);

  const hidden = [...resourceEntries(response)].flatMap(({ index }) => [...configEntries(response, index)][hiddenPosition]?.index ?? []);
  const leftOut = { request: null, response: new Set(hidden), count: hidden.length };
  return Array.from(shownResources({ response, leftOut }, showSecrets), ({ configs }) => configs).slice(-2);
}

for (const showSecrets of [false, true])
  test(`topics with equal configs share one list, but only under the same filter, with secrets ${showSecrets ? 'shown' : 'hidden'}`, (t) => {
    const [one, other] = lastTwoLists(0, showSecrets);
    t.is(one, other);
    t.like(one, [{ isChosen: false }, { isChosen: true }]);

    const [underOtherFilter] = lastTwoLists(1, showSecrets);
    t.like(underOtherFilter, [{ isChosen: true }, { isChosen: false }]);
  });
