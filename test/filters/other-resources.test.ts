import test from 'ava';
import { dissect } from '../../src/index.ts';
import { captureOf, describeConfigs, describeTogether } from '../helpers/lab.ts';

const RESOURCES = ['topic:orders', 'topic:payments', 'group:billing'];
const parts = RESOURCES.map((resource) => describeConfigs(0, resource, [{ key: 'k', value: resource }]));
const capture = captureOf({ script: [describeTogether(...parts)] });

for (const [filter, kept] of [
  [{ topic: 'orders' }, 'topic:orders'],
  [{ resource: 'topic:pay*' }, 'topic:payments'],
  [{ group: 'billing' }, 'group:billing'],
] as const) {
  test(`the filter ${JSON.stringify(filter)} leaves out the configs of other resources, and counts them`, async (t) => {
    const [exchange] = await Array.fromAsync(dissect(capture, { filter }));
    const values = exchange?.response?.results?.map(({ configs }) => configs?.map(({ value }) => value));
    t.deepEqual(
      values,
      RESOURCES.map((resource) => (resource === kept ? [resource] : [])),
    );
    t.is(exchange?.configsLeftOut, 2);
    t.is(exchange?.request?.resources?.length, 3);
  });
}
