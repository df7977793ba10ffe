// Names what a client mostly did. A usage (`ApiUsage`) holds the counts of the requests of one API that one client sent to one server.

import { groupBy, maxOf, sumOf } from '../../../../base/collections.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import { message } from '../../../../wording/message.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { apiOutweighingRecords } from '../../../inference/main-api.ts';
import { preparingApis } from '../../../model/clients/start-up-apis.ts';
import type { ApiUsage } from '../../../model/details/api-usage.ts';
import * as say from '../../../names/say.ts';
import { largestFirst } from '../../shared/largest-first.ts';
import { type CellValue, listOf, topicName } from '../../shared/tables/cells.ts';
import { apiCounts } from '../requests/request-sections.ts';

const verbs = { producer: 'wrote', consumer: 'read', follower: 'replicated' } as const;

/** `DescribeConfigs`, `wrote orders` */
export function mainWork(usages: readonly ApiUsage[], traffic: readonly ClientTopicTraffic[]): CellValue {
  const mainApi = outweighingApi(usages);
  if (mainApi !== undefined) return say.api(mainApi);

  const clientTraffic = largestTraffic(traffic);
  if (clientTraffic !== undefined)
    return message`${verbs[clientTraffic.role]} ${clientTraffic.topic.isUnnamed ? 'an unnamed topic' : topicName(clientTraffic.topic)}`;

  return listOf(mostFrequentApis(usages).map(say.api));
}

/** The key of an API with more requests and bytes than a client's writes and reads, if there is one. */
export function outweighingApi(usages: readonly ApiUsage[]): number | undefined {
  const byApi = groupBy(usages, ({ request }) => request.apiKey);
  return apiOutweighingRecords(Array.from(byApi.values(), apiCounts))?.apiKey;
}

/** Sums the bytes by role and topic, and returns an entry of the largest sum. */
function largestTraffic(traffic: readonly ClientTopicTraffic[]): ClientTopicTraffic | undefined {
  const byWork = groupBy(traffic, ({ role, topic }) => `${role} ${topic.serial}`);
  return largestFirst([...byWork.values()], (work) => sumOf(work, ({ bytes }) => bytes))[0]?.[0];
}

function mostFrequentApis(usages: readonly ApiUsage[]): number[] {
  const byApi = groupBy(usages, ({ request }) => request.apiKey);
  const countOf = (apiKey: number) => sumOf(byApi.get(apiKey) ?? [], ({ requests }) => requests);

  const candidates = withoutPreparation([...byApi.keys()]);
  const highestCount = maxOf(candidates, countOf);
  return candidates.filter((apiKey) => countOf(apiKey) === highestCount);
}

/** Admin tools send this before their actual request. */
const clusterLookups = apiKeysOf('DescribeCluster');

/** Leaves out the APIs that only prepare a client's work, as long as another one remains. */
function withoutPreparation(apiKeys: readonly number[]): readonly number[] {
  const workApis = apiKeys.filter((apiKey) => !preparingApis.has(apiKey));
  if (workApis.length === 0) return apiKeys;

  const specificApis = workApis.filter((apiKey) => !clusterLookups.has(apiKey));
  return specificApis.length > 0 ? specificApis : workApis;
}
