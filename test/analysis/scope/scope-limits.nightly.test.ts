import test from 'ava';
import { Scope } from '../../../src/analysis/scope/scope.ts';
import { Filter } from '../../../src/filters/filter.ts';
import { summary } from '../../../src/index.ts';
import { MAX_CLIENT_TOPICS, MAX_CONFIG_TEXT, MAX_SUMMARY_ROWS } from '../../../src/limits.ts';
import { TOPIC } from '../../../src/protocol/schema/enums.ts';
import type { RequestInfo } from '../../../src/request/request-info.ts';
import { Server } from '../../../src/request/server.ts';
import { connectionFrom } from '../../helpers/cluster-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import { captureOf, describeConfigs } from '../../helpers/lab.ts';

function requestIn({ model }: Scope): RequestInfo {
  const at = { capture: 0, number: 1, seconds: 0, nanos: 0, fine: false };
  return {
    client: model.clients.ensure('a', '10.0.0.9'),
    endpoint: '10.0.0.9:1',
    principal: null,
    server: new Server('10.0.0.1:9092'),
    apiKey: 0,
    sentAt: at,
    answeredAt: at,
    responseState: 'answered' as const,
  };
}

test('the chosen topic is counted after others have used up the budget', (t) => {
  const scope = new Scope(new Filter({ topic: 'orders' }));
  const trafficOf = (topic: string) => scope.model.traffic.recordRequest(requestIn(scope), 'producer', topic, false, 0);
  for (let at = 0; at < MAX_CLIENT_TOPICS; at++) trafficOf(`t${at}`);
  t.is(trafficOf('late'), null);
  t.not(trafficOf('orders'), null);
  t.is(scope.model.limits.dropped.size, 0);
});

test('the configs of the chosen topic are kept after others have filled the store', (t) => {
  const scope = new Scope(new Filter({ topic: 'orders' }));
  const { configs } = scope.model;
  const isKept = (name: string) => {
    configs.setCurrentResource({ type: TOPIC, name }, requestIn(scope));
    return (
      configs.sets.of([{ key: 'k', value: name.padEnd(MAX_CONFIG_TEXT / 3), source: 5, isSensitive: false, type: 0, fallbacks: [] }]) !==
      null
    );
  };
  t.deepEqual(['a', 'b', 'orders'].map(isKept), [true, false, true]);
});

test("the chosen client's error is kept when other clients' errors reach MAX_SUMMARY_ROWS", async (t) => {
  const refused = describeConfigs(1, 'topic:orders', [], { errorCode: errorCodeOf('TOPIC_AUTHORIZATION_FAILED') });
  const results = Array.from({ length: MAX_SUMMARY_ROWS }, (_, at) => ({
    errorCode: 3,
    errorMessage: null,
    resourceType: TOPIC,
    resourceName: `t${at}`,
    configs: [],
  }));
  const capture = captureOf(
    connectionFrom('app', [refused]),
    connectionFrom('ui', [{ ...refused, at: 2, response: { throttleTimeMs: 0, results } }]),
  );
  const isFound = async (clientId?: string) =>
    (await summary(capture, { filter: { clientId } })).some((row) => row.type === 'finding' && row.clientId === 'app');
  t.deepEqual([await isFound(), await isFound('app')], [false, true]);
});
