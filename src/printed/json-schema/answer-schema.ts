import type { ForeignProtocol } from '../../kafka/foreign-protocol.ts';
import type { CertificateFacts, TlsReason } from '../../tls/tls-facts.ts';
import type { ExchangeDetailRecord, FramePacketRecord } from '../exchange-detail.ts';
import { type FindingCode, type FindingSeverity, findingCodes } from '../findings.ts';
import type {
  AlterationRow,
  ApiRow,
  BelowKafka4Row,
  CaptureRow,
  CauseMembers,
  ChangeMembers,
  ChangeRow,
  ClientRow,
  CreatedRow,
  DifferenceRow,
  ExposureRow,
  FindingRow,
  HistoryRow,
  HistoryValue,
  NotKafkaRow,
  PacketRef,
  Percentiles,
  RefusalRow,
  ResourceMembers,
  SideValue,
  Software,
  SourcedValue,
  SummaryRow,
  TimelineRow,
  TlsRow,
  UnseenRow,
  UnsupportedRow,
  ValueRow,
} from '../rows.ts';
import type { TrafficRow } from '../traffic-rows.ts';
import { connectionCounts, exchangeCounts, losses } from './exchange-schema.ts';
import {
  added,
  array,
  boolean,
  constant,
  count,
  integer,
  type Members,
  nullable,
  number,
  object,
  oneOf,
  optional,
  pattern,
  record,
  type Schema,
  text,
  time,
} from './json-schema.ts';
import { trafficSchemas } from './traffic-schema.ts';

const packetRef: Members<PacketRef> = {
  packet: count('Number from 1, as Wireshark counts'),
  capture: optional(text('Only if several captures are read')),
};
const packet = object<PacketRef>(packetRef);
const redactable = {
  value: nullable(text('<redacted, 24 bytes> for a secret')),
  valueRedacted: optional(constant(true)),
};
const resource: Members<ResourceMembers> = {
  resourceType: integer("A code of Kafka's ConfigResource.Type"),
  resourceTypeName: text(),
  resourceName: text('Empty for the cluster-wide broker defaults'),
};
const clientId = nullable(text());
const principal = nullable(text('As brokers write it: User:bob; null where it is not known'));
const percentiles = (description: string) =>
  nullable(object<Percentiles>({ p50: number(), p95: number(), p99: number(), max: number() }, description));
const operation = pattern<ChangeMembers['op']>('^(SET|DELETE|APPEND|SUBTRACT|REPLACE_ALL|UNKNOWN\\(-?[0-9]+\\))$');
const changeMembers: Members<ChangeMembers> = { key: text(), op: operation, ...redactable };
const errorMessage = added(nullable(text('The error message in the response')));
const error = { errorCode: nullable(integer()), errorName: nullable(text()), errorMessage };
const millis = (description: string) => nullable(number(description));

const capture = object<CaptureRow>({
  type: constant('capture'),
  packets: count(),
  bytes: count(),
  firstTime: nullable(time()),
  lastTime: nullable(time()),
  seconds: nullable(number('From the first to the last packet')),
  connections: connectionCounts,
  exchanges: exchangeCounts,
  lost: losses,
  clusters: array(text(), 'Cluster ids seen in Metadata responses'),
  withoutBeginning: count("Kafka connections whose beginning isn't in the capture"),
});

const finding = object<FindingRow>({
  type: constant('finding'),
  code: oneOf<FindingCode>(findingCodes),
  severity: oneOf<FindingSeverity>(['problem', 'notice']),
  text: text('One sentence that needs no other row'),
  count: count(),
  firstTime: nullable(time()),
  lastTime: nullable(time()),
  packet: nullable(count('The first')),
  capture: optional(text('Only if several captures are read')),
  client: optional(text()),
  server: optional(text()),
  clientId: optional(clientId),
  principal: optional(principal),
  resourceTypeName: optional(text()),
  resourceName: optional(text()),
  see: array(text(), 'Arguments of a command that shows the evidence'),
  id: optional(text('Unique in its run')),
  causedBy: optional(nullable(text('The id of the finding that explains this one'))),
});

const api = object<ApiRow>({
  type: constant('api'),
  apiKey: integer(),
  apiName: text(),
  requests: count(),
  answered: count(),
  errors: nullable(count("Responses with an error; null for an API whose bodies aren't decoded")),
  requestBytes: count('Without size prefixes'),
  responseBytes: count(),
  latencyMs: percentiles("From the request's last byte to the response's last"),
  brokerMs: percentiles("From the request's last byte, or its turn on the connection, to the response's first"),
  transferMs: percentiles("From the response's first byte to its last"),
  throttled: nullable(object<NonNullable<ApiRow['throttled']>>({ responses: count(), maxMs: number() })),
});

const client = object<ClientRow>({
  type: constant('client'),
  clientId,
  software: nullable(array(object<Software>({ name: text(), version: text() }))),
  addresses: array(text()),
  principals: array(principal),
  connections: count(),
  requests: count(),
  answered: count(),
  versions: record(count(), 'Requests by version'),
  requestsPerMinute: nullable(number()),
  mostIn60Seconds: nullable(count()),
  resourcesPerRequest: nullable(number()),
  allKeysShare: nullable(number('Share of the resources for which all keys were requested')),
  requestBytes: count(),
  responseBytes: count(),
  storm: boolean('100 or more requests in some 60 seconds, and an all-keys share of 0.9 or more'),
  packet: added(nullable(count('Of the first request'))),
  capture: optional(text('Only if several captures are read')),
});

const refusal = object<RefusalRow>({
  type: constant('refusal'),
  ...packetRef,
  packet: added(packetRef.packet),
  clientId,
  address: text(),
  principal,
  ...resource,
  errorCode: integer(),
  errorName: text(),
  errorMessage,
  count: count(),
  firstTime: nullable(time()),
  lastTime: nullable(time()),
  missingAcl: nullable(text('DESCRIBE_CONFIGS on TOPIC orders')),
  hint: nullable(text()),
});

const alteration = object<AlterationRow>({
  type: constant('alteration'),
  changedNothing: optional(constant(true)),
  ...packetRef,
  ...resource,
  time: nullable(time()),
  apiKey: integer(),
  apiName: text(),
  apiVersion: integer(),
  clientId,
  client: text('Without port where only the copy in an Envelope was seen'),
  server: text(),
  principal,
  changes: array(object<ChangeMembers>(changeMembers)),
  validateOnly: boolean(),
  ...error,
  forwardedIn: nullable(packet),
});

const created = object<CreatedRow>({
  type: constant('created'),
  ...packetRef,
  time: nullable(time()),
  topic: text(),
  configs: record(nullable(text())),
  validateOnly: boolean(),
  ...error,
  apiVersion: integer(),
  clientId,
  client: text(),
  server: text(),
  principal,
  forwardedIn: nullable(packet),
});

const unsupported = object<UnsupportedRow>({
  type: constant('unsupported'),
  ...packetRef,
  clientId,
  client: text(),
  apiKey: integer(),
  apiName: text(),
  apiVersion: integer(),
  outcome: oneOf(['closed', 'error-35']),
});

const belowKafka4 = object<BelowKafka4Row>({
  type: constant('belowKafka4'),
  clientId,
  apiKey: integer(),
  apiName: text(),
  apiVersion: integer(),
  minimum: nullable(integer('Lowest version that Kafka 4 accepts; null where it dropped the API')),
  requests: count(),
});

const notKafka = object<NotKafkaRow>({
  type: constant('notKafka'),
  ...packetRef,
  client: text(),
  server: text(),
  protocol: oneOf<ForeignProtocol['name']>(['TLS', 'HTTP', 'SSH', 'ZooKeeper', 'unknown']),
});

const tlsReasons = Object.keys({
  'no-key-log': true,
  'no-secret': true,
  'one-side-only': true,
  'no-handshake': true,
  'version-unsupported': true,
  'cipher-unsupported': true,
  'plain-text-client': true,
  'not-answered': true,
  'handshake-failed': true,
  damaged: true,
  'not-kafka': true,
} satisfies Record<TlsReason, true>) as TlsReason[];

const tls = object<TlsRow>({
  type: constant('tls'),
  ...packetRef,
  server: text(),
  serverName: nullable(text('The server name (SNI) that clients sent')),
  version: nullable(text('TLSv1.3')),
  cipher: nullable(text('TLS_AES_256_GCM_SHA384')),
  certificate: nullable(
    object<CertificateFacts>({ subject: text(), notAfter: time() }, "The server's certificate; in TLS 1.3 only if decrypted"),
  ),
  connections: count(),
  decrypted: count('Connections that were decrypted'),
  reason: nullable(oneOf(tlsReasons, "Why the others weren't fully decrypted")),
  alert: nullable(
    object<NonNullable<TlsRow['alert']>>(
      { from: oneOf(['client', 'server']), name: text('unknown_ca'), text: text() },
      'The TLS alert that ended the connection',
    ),
  ),
});

const exposure = object<ExposureRow>({
  type: constant('exposure'),
  ...packetRef,
  apiName: text(),
  field: text('Path in the body: resources[0].configs[2].value'),
  clientId,
  principal,
  key: nullable(text('The config whose value it is')),
});

const configMembers = {
  ...resource,
  broker: text('Node id if Metadata has it, else the address of the server'),
  key: text(),
  clusterId: optional(text('If Metadata or the metadata log has it')),
};
const sourced: Members<SourcedValue> = { ...redactable, source: integer(), sourceName: text() };

const value = object<ValueRow>({
  type: constant('value'),
  ...configMembers,
  ...sourced,
  isSensitive: boolean(),
  firstSeen: nullable(time()),
  firstPacket: count(),
  lastSeen: nullable(time()),
  lastPacket: count(),
  observations: count(),
  clients: record(count(), 'Observations by client id'),
  firstCapture: optional(text()),
  lastCapture: optional(text()),
});

const cause: Members<CauseMembers> = { ...packetRef, ...redactable, apiName: text(), clientId, client: text(), principal, op: operation };

const causes = {
  notBefore: nullable(time()),
  notAfter: nullable(time()),
  by: array(object<CauseMembers>(cause)),
  inherited: array(object<ChangeRow['inherited'][number]>({ ...cause, ...resource, key: text() })),
};

const change = object<ChangeRow>({
  type: constant('change'),
  ...configMembers,
  from: object<SourcedValue>(sourced),
  to: object<SourcedValue>(sourced),
  ...causes,
});

const knownValue = object<HistoryValue>({
  ...redactable,
  isSet: nullable(boolean()),
  source: nullable(integer()),
  sourceName: nullable(text()),
});

const history = object<HistoryRow>({
  type: constant('history'),
  ...configMembers,
  broker: nullable(text('Null unless other brokers keep another value')),
  from: knownValue,
  to: knownValue,
  isSensitive: boolean(),
  ...causes,
  evidence: array(oneOf(['accepted', 'metadata-log', 'described'])),
  effect: oneOf(['changed', 'none', 'unknown', 'not-applied']),
});

const unseen = object<UnseenRow>({
  type: constant('unseen'),
  reason: oneOf(['no-packets', 'no-kafka', 'no-configs', 'encrypted', 'lost', 'limit', 'outdated', 'one-sided']),
  count: count(),
  explanation: text(),
});

const sideValue = object<SideValue>({ ...redactable, source: nullable(integer()), sourceName: nullable(text()), time: nullable(time()) });

const difference = object<DifferenceRow>({
  type: constant('difference'),
  ...resource,
  key: text(),
  left: nullable(sideValue),
  right: nullable(sideValue),
});

const framePackets = nullable(
  array(
    object<FramePacketRecord>({
      ...packetRef,
      time: nullable(time()),
      bytes: count('Bytes of the frame in it'),
      isRepeat: boolean('A retransmission or duplicate'),
    }),
    'Null if unknown',
  ),
);

const exchangeDetail = object<ExchangeDetailRecord>({
  type: constant('exchange-detail'),
  number: count(),
  times: object<ExchangeDetailRecord['times']>({
    requestFirst: nullable(time()),
    requestLast: nullable(time()),
    responseFirst: nullable(time()),
    responseLast: nullable(time()),
  }),
  requestMs: millis("From the request's first byte to its last"),
  brokerMs: millis("From the request's last byte, or its turn on the connection, to the response's first"),
  responseMs: millis("From the response's first byte to its last"),
  latencyMs: millis("From the request's last byte to the response's last"),
  throttleMs: millis('The throttle time in the response'),
  requestPackets: framePackets,
  responsePackets: framePackets,
  wireshark: object<ExchangeDetailRecord['wireshark']>({ displayFilter: text(), frameFilter: text(), decodeAs: text() }),
});

/** The rows of summary, timeline and diff, and what show adds to its exchange, by their type. */
type AnswerRow = SummaryRow | TrafficRow | TimelineRow | DifferenceRow | UnseenRow | ExchangeDetailRecord;

export const answerSchemas: { readonly [Type in AnswerRow['type']]: Schema<Extract<AnswerRow, { readonly type: Type }>> } = {
  capture,
  finding,
  api,
  client,
  refusal,
  alteration,
  created,
  unsupported,
  belowKafka4,
  notKafka,
  tls,
  exposure,
  value,
  change,
  history,
  difference,
  unseen,
  ...trafficSchemas,
  'exchange-detail': exchangeDetail,
};
