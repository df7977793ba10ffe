import { configKey, keysOfEveryRelease } from '../../src/protocol/schema/config-keys.ts';
import { DEFAULT_CONFIG, TOPIC } from '../../src/protocol/schema/enums.ts';
import { range } from './group-lab.ts';
import { type Config, describeConfigs, frame, metadata, type ScriptedExchange } from './lab.ts';
import { longCapture } from './long-capture.ts';

// Exchanges about a whole cluster, whose frames are too large for `captureOf`.

const DEFAULTS = keysOfEveryRelease(TOPIC).map((key): Config => {
  const value = configKey(TOPIC, key)?.default ?? null;
  return { key, value, synonyms: [{ key: `log.${key}`, value, source: DEFAULT_CONFIG }] };
});

/** DescribeConfigs for `topic-0` and so on, each with all its defaults and their synonyms. */
export function describeTopics(count: number, version: number): ScriptedExchange {
  return forTopics(describeConfigs(0, 'topic:any', DEFAULTS, { version }), count);
}

/** A DescribeConfigs exchange about one topic, with its result repeated for `topic-0` and so on. */
export function forTopics(one: ScriptedExchange, count: number): ScriptedExchange {
  const copies = (list: unknown) => range(count).map((number) => ({ ...(list as object[])[0], resourceName: `topic-${number}` }));
  return {
    ...one,
    request: { ...one.request, resources: copies(one.request['resources']) },
    response: { ...one.response, results: copies(one.response?.['results']) },
  };
}

/** Metadata for `topic-0` and so on, with 100 partitions each. */
export function metadataOfTopics(count: number, version: number, replicas: number): ScriptedExchange {
  const nodes = range(replicas);
  const state = { errorCode: 0, leaderId: 0, leaderEpoch: 0, replicaNodes: nodes, isrNodes: nodes, offlineReplicas: [] };
  const partitions = range(100).map((partitionIndex) => ({ ...state, partitionIndex }));
  const topic = { errorCode: 0, topicId: 'AAAAAAAAAAAAAAAAAAAAAA', isInternal: false, partitions, topicAuthorizedOperations: 0 };
  const topics = range(count).map((number) => ({ ...topic, name: `topic-${number}` }));
  const empty = metadata(0, [[0, '10.0.0.1', 9092]]);
  return { ...empty, version, response: { ...empty.response, topics } };
}

/** One connection with these exchanges in turn. */
export function wideCapture(...script: readonly ScriptedExchange[]): Uint8Array {
  return longCapture((capture) => {
    const link = capture.link().open();
    for (const [correlationId, { api, version, request, response }] of script.entries()) {
      link.send(0, frame(api, version, 'request', { correlationId, clientId: 'tool' }, request));
      if (response !== null) link.send(1, frame(api, version, 'response', { correlationId }, response));
    }
  });
}
