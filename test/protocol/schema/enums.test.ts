import test from 'ava';
import { codedField, codeName, configSources, configTypes, resourceTypes } from '../../../src/protocol/schema/enums.ts';
import { errorNames } from '../../../src/protocol/schema/error-codes.ts';

const names: readonly (readonly [ReadonlyMap<number, string>, number, string])[] = [
  [errorNames, -1, 'UNKNOWN_SERVER_ERROR'],
  [errorNames, 0, 'NONE'],
  [errorNames, 3, 'UNKNOWN_TOPIC_OR_PARTITION'],
  [errorNames, 29, 'TOPIC_AUTHORIZATION_FAILED'],
  [errorNames, 42, 'INVALID_REQUEST'],
  [errorNames, 100, 'UNKNOWN_TOPIC_ID'],
  [errorNames, 133, 'SHARE_SESSION_LIMIT_REACHED'],
  [errorNames, 136, 'CONTROLLER_ID_NOT_REGISTERED'],
  [errorNames, 137, 'UNKNOWN(137)'],
  [errorNames, -2, 'UNKNOWN(-2)'],
  [resourceTypes, 0, 'UNKNOWN'],
  [resourceTypes, 8, 'BROKER_LOGGER'],
  [resourceTypes, 32, 'GROUP'],
  [resourceTypes, 1, 'UNKNOWN(1)'],
  [configSources, 1, 'DYNAMIC_TOPIC_CONFIG'],
  [configSources, 8, 'DYNAMIC_GROUP_CONFIG'],
  [configSources, -1, 'UNKNOWN(-1)'],
  [configTypes, 9, 'PASSWORD'],
  [configTypes, 127, 'UNKNOWN(127)'],
];

for (const [table, code, name] of names) {
  test(`the code ${code} is called ${name}`, (t) => {
    t.is(codeName(table, code), name);
  });
}

const fields: readonly (readonly [message: string, field: string, type: string, nameMember: string | null])[] = [
  ['DescribeConfigsResponse', 'ResourceType', 'int8', 'resourceTypeName'],
  ['DescribeConfigsResponse', 'ConfigSource', 'int8', 'configSourceName'],
  ['DescribeConfigsResponse', 'Source', 'int8', 'sourceName'],
  ['DescribeConfigsResponse', 'ConfigType', 'int8', 'configTypeName'],
  ['DescribeConfigsResponse', 'ErrorCode', 'int16', 'errorName'],
  ['MetadataResponse', 'ErrorCode', 'int16', 'errorName'],
  ['CreateTopicsResponse', 'TopicConfigErrorCode', 'int16', 'topicConfigErrorName'],
  ['IncrementalAlterConfigsRequest', 'ConfigOperation', 'int8', 'configOperationName'],
];

for (const [message, field, type, nameMember] of fields) {
  test(`${field} of ${message} has its name in ${nameMember}`, (t) => {
    t.is(codedField(message, field, type)?.nameMember, nameMember);
  });
}

test('the keys in an ApiVersions response are named like the one in a request header', (t) => {
  t.is(codedField('ApiVersionsResponse', 'ApiKey', 'int16')?.names.get(46), 'ListPartitionReassignments');
});

test('the resource types of ACLs are another enum than those of configs', (t) => {
  t.is(codedField('CreateAclsRequest', 'ResourceType', 'int8')?.names.get(4), 'CLUSTER');
  t.is(codedField('DescribeConfigsRequest', 'ResourceType', 'int8')?.names.get(4), 'BROKER');
});
