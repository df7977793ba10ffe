import { GROUP, TOPIC } from '../protocol/schema/enums.ts';
/** Message fields that are not redacted, since their texts don't identify a cluster. Config keys are also kept (`frame-pseudonyms.ts`). */
export const keptFields: ReadonlySet<string> = new Set([
  ...['configurationKeys', 'documentation', 'mechanism', 'mechanisms', 'protocolType', 'protocolName'],
  ...['clientSoftwareName', 'clientSoftwareVersion'],
]);

/** Row members that are not redacted: names of codes, config keys, times, and positions in captures. */
export const keptMembers: ReadonlySet<string> = new Set([
  ...[
    'code',
    'severity',
    'type',
    'kind',
    'outcome',
    'protocol',
    'op',
    'key',
    'field',
    'apiName',
    'apiNames',
    'errorName',
    'resourceTypeName',
    'sourceName',
    'timestampType',
  ],
  ...['version', 'cipher', 'notAfter', 'reason', 'tlsReason', 'diagnostic', 'limits', 'from', 'id', 'causedBy'],
  ...['patternTypeName', 'operationName', 'permissionTypeName'],
  ...['faults', 'evidence', 'effect', 'explanation'],
  ...['stages', 'unusual', 'endedBy', 'endState', 'measure', 'side'],
  ...['role', 'compression', 'committedTime', 'highWatermarkTime', 'stateTime', 'longestSilenceTime', 'timestampType', 'progress'],
  ...['capture', 'firstCapture', 'lastCapture', 'time', 'firstTime', 'lastTime', 'firstSeen', 'lastSeen', 'notBefore', 'notAfter'],
]);

/** The pseudonym kind of the other fields and members. Any that isn't listed has the kind `text`. */
export const memberKinds: ReadonlyMap<string, string> = new Map([
  ['clientId', 'client'],
  ['clientIds', 'client'],
  ['value', 'value'],
  ['topic', 'topic'],
  ['topicId', 'topic'],
  ['producers', 'client'],
  ['topics', 'topic'],
  ['group', 'group'],
  ['groupId', 'group'],
  ['groups', 'group'],
  ['groupIds', 'group'],
  ['coordinatorKeys', 'group'],
  ['key', 'group'],
  ['clusterId', 'cluster'],
  ['clusters', 'cluster'],
  ['user', 'user'],
]);

/** The resource types whose names are node ids: BROKER and BROKER_LOGGER. */
const BROKER_TYPES: ReadonlySet<number> = new Set([4, 8]);
const NUMBER = /^\d+$/;

/** The pseudonym kind for a resource name; null for a broker's node id, which is not redacted. */
export function resourceKind(resourceType: number | null, name: string): string | null {
  if (resourceType !== null && BROKER_TYPES.has(resourceType) && NUMBER.test(name)) return null;
  if (resourceType === TOPIC) return 'topic';
  if (resourceType === GROUP) return 'group';
  return 'resource';
}
