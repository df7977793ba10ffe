import test from 'ava';
import type {
  ConfigSynonym,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  DescribeConfigsResult,
  DescribedConfig,
} from '../../src/contract/describe-configs.ts';
import { bodySchema } from '../../src/contract/json-schema/body-schema.ts';
import type { JsonSchema } from '../../src/contract/json-schema/json-schema.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../src/protocol/schema/describe-configs.ts';

/** The compiler asks for each member of a type here, and refuses others. */
type Members<Body> = Record<keyof Required<Body>, true>;

const members = {
  request: { resources: true, includeSynonyms: true, includeDocumentation: true } satisfies Members<DescribeConfigsRequest>,
  resource: {
    resourceType: true,
    resourceTypeName: true,
    resourceName: true,
    configurationKeys: true,
  } satisfies Members<DescribeConfigsRequest['resources'][number]>,
  response: { throttleTimeMs: true, results: true } satisfies Members<DescribeConfigsResponse>,
  result: {
    errorCode: true,
    errorName: true,
    errorMessage: true,
    resourceType: true,
    resourceTypeName: true,
    resourceName: true,
    configs: true,
  } satisfies Members<DescribeConfigsResult>,
  config: {
    name: true,
    value: true,
    valueRedacted: true,
    readOnly: true,
    isDefault: true,
    configSource: true,
    configSourceName: true,
    isSensitive: true,
    synonyms: true,
    configType: true,
    configTypeName: true,
    documentation: true,
  } satisfies Members<DescribedConfig>,
  synonym: { name: true, value: true, valueRedacted: true, source: true, sourceName: true } satisfies Members<ConfigSynonym>,
};

function membersAt(schema: JsonSchema, ...path: readonly string[]): string[] {
  let at = schema as unknown as { properties: Record<string, { items: JsonSchema }> };
  for (const name of path) at = at.properties[name]?.items as unknown as typeof at;
  return Object.keys(at.properties);
}

test('the types of DescribeConfigs have the members of its schema', (t) => {
  const [request, response] = [bodySchema(describeConfigsRequest), bodySchema(describeConfigsResponse)];
  t.deepEqual(membersAt(request), Object.keys(members.request));
  t.deepEqual(membersAt(request, 'resources'), Object.keys(members.resource));
  t.deepEqual(membersAt(response), Object.keys(members.response));
  t.deepEqual(membersAt(response, 'results'), Object.keys(members.result));
  t.deepEqual(membersAt(response, 'results', 'configs'), Object.keys(members.config));
  t.deepEqual(membersAt(response, 'results', 'configs', 'synonyms'), Object.keys(members.synonym));
});
