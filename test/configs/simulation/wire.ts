import type { EncodableStruct } from '../../../src/protocol/encode/encode.ts';
import { configKey, keysOfEveryRelease } from '../../../src/protocol/schema/config-keys.ts';
import { exchange } from '../../helpers/cluster-lab.ts';
import { frame, metadata, type ScriptedExchange } from '../../helpers/lab.ts';
import { type CapturedPacket, pcapFile, tcpConversation } from '../../helpers/packets.ts';
import { idOf } from '../../helpers/traffic-lab.ts';
import {
  type Entry,
  ErrorCode,
  effectiveValue,
  entryOf,
  errorCodeOf,
  exists,
  OPERATIONS,
  type Read,
  type State,
  stateAfter,
  type Write,
} from './cluster.ts';
import { ALL_BROKERS, BROKERS, type BrokerId, configsOf, isTopic, keysOf, nameOf, Source } from './keys.ts';
import type { Step } from './series.ts';
import type { Truth } from './truth.ts';

// The simulated cluster's messages and packets.

export const FIRST_SECOND = 1_700_000_000;
const CONTROLLER = 1;
/** The indexes of the request and the response among the packets of a connection, which starts with the handshake. */
const PACKET_INDEX = { request: 3, response: 4 };

/** The first exchange of a capture. It tells which address belongs to which broker. */
export const METADATA = metadata(
  0,
  BROKERS.map((broker) => [broker, `10.0.0.${broker}`, 9092]),
);

const resourceMembers = (resource: string) => ({ resourceType: isTopic(resource) ? 2 : 4, resourceName: nameOf(resource) });

/** A request, with the response of a broker that is in `state`, and in `laterState` by the time it looks up the sources. */
export function exchangeOf(
  { request, version, broker }: Pick<Step, 'request' | 'version' | 'broker'>,
  state: State,
  laterState = state,
): ScriptedExchange {
  const [asked, answered] =
    request.api === 'DescribeConfigs' ? readMessages(request, state, laterState, broker) : writeMessages(request, state);
  return exchange(0, request.api, version, { timeoutMs: 30_000, ...asked }, answered);
}

function readMessages(read: Read, state: State, laterState: State, broker: BrokerId): [EncodableStruct, EncodableStruct] {
  const { resources, keys, includeSynonyms } = read;
  const results = resources.map((resource) => {
    const result = { ...resourceMembers(resource), errorMessage: null };
    if (!exists(state, resource)) return { ...result, errorCode: ErrorCode.unknownTopic, configs: [] };
    const simulated = configsOf(resource).flatMap((config) => {
      const entry = entryOf(state, config, broker);
      const { source = Source.default, synonyms = [] } = entryOf(laterState, config, broker) ?? {};
      return entry === null ? [] : { ...entry, source, synonyms };
    });
    const entries = [...simulated, ...otherEntries(resource)];
    const asked = entries.filter(({ name }) => keys?.includes(name) ?? true);
    return { ...result, errorCode: ErrorCode.none, configs: asked.map((entry) => entryMembers(entry, includeSynonyms)) };
  });
  const wanted = resources.map((resource) => ({ ...resourceMembers(resource), configurationKeys: keys && [...keys] }));
  return [{ resources: wanted, includeSynonyms, includeDocumentation: false }, { results }];
}

/** The keys that are not simulated, with their defaults. Without them, a description would not count as complete. */
function otherEntries(resource: string): Entry[] {
  if (resource === ALL_BROKERS) return [];
  const { resourceType } = resourceMembers(resource);
  const simulated = keysOf(resource);
  return keysOfEveryRelease(resourceType)
    .filter((name) => !simulated.includes(name))
    .map((name) => ({ name, value: configKey(resourceType, name)?.default ?? null, source: Source.default, synonyms: [] }));
}

function entryMembers({ name, value, source, synonyms }: Entry, includeSynonyms: boolean): EncodableStruct {
  const listed = includeSynonyms ? synonyms.map((synonym) => ({ ...synonym })) : [];
  return { name, value, configSource: source, synonyms: listed, readOnly: false, isSensitive: false, configType: 0, documentation: null };
}

function writeMessages(write: Write, state: State): [EncodableStruct, EncodableStruct] {
  const { api, resource, edits, validateOnly } = write;
  const name = nameOf(resource);
  const outcome = { errorCode: errorCodeOf(state, write), errorMessage: null };
  const configs = edits.map(({ key, operation, value }) => ({ name: key, configOperation: OPERATIONS.indexOf(operation), value }));
  if (api === 'DeleteTopics') return [{ topicNames: [name] }, { responses: [{ name, ...outcome }] }];
  if (api !== 'CreateTopics') {
    const members = resourceMembers(resource);
    return [{ resources: [{ ...members, configs }], validateOnly }, { responses: [{ ...members, ...outcome }] }];
  }
  // The response has the values at the controller, whichever broker forwarded the request.
  const created = stateAfter(state, { ...write, validateOnly: false });
  const entries = (outcome.errorCode === ErrorCode.none ? configsOf(resource) : []).map((config) =>
    entryMembers({ name: config.key, ...effectiveValue(created, config, CONTROLLER), synonyms: [] }, false),
  );
  const topic = { name, numPartitions: 1, replicationFactor: 1 };
  return [
    { topics: [{ ...topic, assignments: [], configs }], validateOnly },
    { topics: [{ ...topic, ...outcome, topicId: idOf(name), configs: entries }] },
  ];
}

/** Gives the packets of one connection the time of their step. */
export function timed(packets: readonly Uint8Array[], at: number): CapturedPacket[] {
  return packets.map((bytes, index) => ({ bytes, seconds: FIRST_SECOND + at, nanos: index * 100_000 }));
}

export function simulatedCapture(truth: Truth): Uint8Array {
  const connections = truth.steps.map((step, index) => {
    if (step.missing === 'connection') return [];
    const state = truth.state(truth.answeredFrom(index));
    const packets = packetsOf(exchangeOf(step, state, step.isHalfApplied ? truth.state(index) : state), step);
    if (step.missing !== 'nothing') packets.splice(PACKET_INDEX[step.missing], 1);
    return timed(packets, step.at);
  });
  return pcapFile([...timed(packetsOf(METADATA, { at: 0, clientId: 'console', broker: 1 }), 0), ...connections.flat()]);
}

function packetsOf({ api, version, request, response }: ScriptedExchange, step: Pick<Step, 'at' | 'clientId' | 'broker'>): Uint8Array[] {
  const header = { correlationId: 1, clientId: step.clientId };
  const port = 40_000 + step.at;
  return tcpConversation({
    client: { address: '10.0.0.9', port },
    server: { address: `10.0.0.${step.broker}`, port: 9092 },
    clientIsn: port,
    mss: 65_000,
    messages: [
      { from: 'client', bytes: frame(api, version, 'request', header, request) },
      { from: 'server', bytes: frame(api, version, 'response', header, response ?? {}) },
    ],
  });
}
