import { groupBy } from '../../../../base/collections.ts';
import { type ConfigWrite, MAX_SEARCHED_ITEMS } from '../../../../configs/messages/facts.ts';
import { isAccepted, isCreation } from '../../../../configs/messages/writes.ts';
import type { AlterationRow, CreatedRow } from '../../../../contract/rows.ts';
import { isoTime } from '../../../../contract/time.ts';
import { apiNameOf, codeName } from '../../../../protocol/schema/enums.ts';
import { errorNames } from '../../../../protocol/schema/error-codes.ts';
import { countUntil } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { redundantWrites } from '../../../inference/configs/redundant-writes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { type ConfigOptions, redactable, resourceRowFields } from './config-fields.ts';

/** One row for each resource of each AlterConfigs and IncrementalAlterConfigs request. */
export function* alterationRows(model: Model, options: ConfigOptions): Generator<AlterationRow> {
  for (const write of selectedWrites(model, options).filter((each) => !isCreation(each))) yield alterationRow(write, model, options);
}

export function alterationRow(write: ConfigWrite, model: Model, options: ConfigOptions): AlterationRow {
  return {
    type: 'alteration',
    time: isoTime(write.sentAt),
    ...options.packets.ref(write.sentAt),
    apiKey: write.apiKey,
    apiName: apiNameOf(write.apiKey),
    ...senderRowFields(write),
    ...resourceRowFields(write.resource),
    changes: changesOf(write, options),
    ...outcomeFields(write),
    forwardedIn: write.forwardedIn && options.packets.ref(write.forwardedIn),
    ...(redundantWrites(model).has(write) ? { changedNothing: true } : {}),
  };
}

/** One row for each topic of each CreateTopics request. */
export function* createdRows(model: Model, options: ConfigOptions): Generator<CreatedRow> {
  for (const write of selectedWrites(model, options).filter(isCreation)) {
    yield {
      type: 'created',
      time: isoTime(write.sentAt),
      ...options.packets.ref(write.sentAt),
      topic: write.resource.name,
      configs: Object.fromEntries(changesOf(write, options).map(({ key, value }) => [key, value])),
      ...outcomeFields(write),
      ...senderRowFields(write),
      forwardedIn: write.forwardedIn && options.packets.ref(write.forwardedIn),
      partitions: write.layout?.partitions ?? null,
      replicationFactor: write.layout?.replicas ?? null,
      ...deletionRowFields(write, model, options),
    };
  }
}

/** The deletions of each topic name in all clusters, in order of time. */
const deletionsByTopic = memoized(({ operations, topics }) => {
  const deletions = operations.all().flatMap((operation) => (operation.kind === 'topic-deleted' ? [operation] : []));
  return groupBy(deletions, ({ topic }) => topics.name(topic));
});

/** The `deleted` field, if the topic that `write` created was deleted again before the end of the selected time window. */
export function deletionRowFields(write: ConfigWrite | null, model: Model, { packets, scope }: ConfigOptions): Pick<CreatedRow, 'deleted'> {
  if (write === null || !isCreation(write) || !isAccepted(write)) return {};

  const deletion = nextDeletionAfter(write, model);
  if (deletion === undefined || !scope.isBeforeWindowEnd(deletion.sentAt)) return {};

  const { sentAt, client, endpoint, principal } = deletion;
  return { deleted: { time: isoTime(sentAt), ...packets.ref(sentAt), clientId: client.id, client: endpoint, principal } };
}

/** The first request that deleted the created topic in the same cluster. */
function nextDeletionAfter(creation: ConfigWrite, model: Model): RequestInfo | undefined {
  const deletions = deletionsByTopic(model).get(creation.resource.name) ?? [];
  const firstLaterIndex = countUntil(deletions, creation.sentAt, ({ request }) => request.sentAt);
  const laterDeletions = deletions.slice(firstLaterIndex, firstLaterIndex + MAX_SEARCHED_ITEMS);
  return laterDeletions.find(({ request }) => model.brokers.mayBeOneCluster(request.server, creation.server))?.request;
}

function selectedWrites({ configs }: Model, { scope }: ConfigOptions): ConfigWrite[] {
  const writes = configs.writes().filter((write) => scope.selectsRequest(write) && scope.selectsResource(write.resource));
  if (!scope.filter?.choosesConfigs) return writes;

  // With a filter for configs, the request must also name something that this filter selects.
  return writes.filter(({ sentAt }) => scope.selectsPacketAndItsResource(sentAt));
}

function changesOf({ resource, edits }: ConfigWrite, { showSecrets, scope }: ConfigOptions): AlterationRow['changes'] {
  const { secrecy } = scope.model.configs.history;
  return edits.map(({ key, op, value }) => {
    const isRedacted = !showSecrets && secrecy.isSecret(resource.type, key);
    return { key, op, ...redactable(value, isRedacted) };
  });
}

function senderRowFields({ apiVersion, client, endpoint, server, principal }: ConfigWrite) {
  return { apiVersion, clientId: client.id, client: endpoint, server: server.address, principal };
}

function outcomeFields({ validateOnly, errorCode, errorMessage }: ConfigWrite) {
  return { validateOnly, errorCode, errorName: errorCode === null ? null : codeName(errorNames, errorCode), errorMessage };
}
