import test from 'ava';
import { wholeResults } from '../../src/analysis/read/configs/whole-results.ts';
import { decodeDeferringConfigs, withDeferredConfigs } from '../../src/protocol/decode/deferred-configs.ts';
import { describeConfigsResponse } from '../helpers/kafka-script.ts';
import { planOf } from '../helpers/messages.ts';

test('the whole results of a cut response keep their configs if those were deferred, as in a huge response', (t) => {
  const response = decodeDeferringConfigs(planOf(32, 1, 'response'), describeConfigsResponse(1, ['a', 'b', 'c']).subarray(0, -3));
  const keysByTopic = wholeResults(response).map((result) => [
    result.resourceName,
    withDeferredConfigs(response, result).configs.map(({ name }) => name),
  ]);

  t.deepEqual(keysByTopic, [
    ['a', ['k']],
    ['b', ['k']],
  ]);
});
