import { groupBy } from '../../base/collections.ts';
import { type ConfigWrite, LOOK_BACK } from '../../configs/facts.ts';
import { countUntil, isAccepted, isCreation } from '../../configs/writes.ts';
import type { AlterationRow, CreatedRow } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import { redundantWrites } from '../inference/configs/redundant-writes.ts';
import { type Model, memoized } from '../model/model.ts';
import { type ConfigOptions, redactable, resourceMembers } from './config-members.ts';

/** One row for each resource of each AlterConfigs and IncrementalAlterConfigs request. */
export function* alterationRows(model: Model, options: ConfigOptions): Generator<AlterationRow> {
  for (const write of chosenWrites(model, options).filter((each) => !isCreation(each))) {
    yield {
      type: 'alteration',
      time: isoTime(write.sentAt),
      ...options.packets.ref(write.sentAt),
      apiKey: write.apiKey,
      apiName: codeName(apiNames, write.apiKey),
      ...senderMembers(write),
      ...resourceMembers(write.resource),
      changes: changesOf(write, options),
      ...outcomeMembers(write),
      forwardedIn: write.forwardedIn && options.packets.ref(write.forwardedIn),
      ...(redundantWrites(model).has(write) ? { changedNothing: true } : {}),
    };
  }
}

/** One row for each topic of each CreateTopics request. */
export function* createdRows(model: Model, options: ConfigOptions): Generator<CreatedRow> {
  for (const write of chosenWrites(model, options).filter(isCreation)) {
    yield {
      type: 'created',
      time: isoTime(write.sentAt),
      ...options.packets.ref(write.sentAt),
      topic: write.resource.name,
      configs: Object.fromEntries(changesOf(write, options).map(({ key, value }) => [key, value])),
      ...outcomeMembers(write),
      ...senderMembers(write),
      forwardedIn: write.forwardedIn && options.packets.ref(write.forwardedIn),
      partitions: write.layout?.partitions ?? null,
      replicationFactor: write.layout?.replicas ?? null,
      ...deletionMembers(write, model, options),
    };
  }
}

/** The deletions of each topic, in order of time. All other operations fall under the key null, which is never looked up. */
const deletionsByTopic = memoized(({ operations, topics }) =>
  groupBy(operations.all(), (operation) => (operation.kind === 'topic-deleted' ? topics.name(operation.topic) : null)),
);

/** The `deleted` member, if the topic that `write` created was deleted again before the end of the selected time window. */
export function deletionMembers(write: ConfigWrite | null, model: Model, { packets, scope }: ConfigOptions): Pick<CreatedRow, 'deleted'> {
  if (write === null || !isCreation(write) || !isAccepted(write)) return {};

  // Other clusters may have a topic of the same name, so the next deletion need not be the right one. The deletions after the creation are
  // searched for one in this cluster. `LOOK_BACK` only limits the length of that search, which runs forwards here.
  const deletions = deletionsByTopic(model).get(write.resource.name) ?? [];
  const earlierCount = countUntil(deletions, write.sentAt, ({ request }) => request.sentAt);
  const laterDeletions = deletions.slice(earlierCount, earlierCount + LOOK_BACK);
  const deletion = laterDeletions.find(({ request }) => model.brokers.mayBeOneCluster(request.server, write.server));
  if (deletion === undefined) return {};

  const openEnd = null;
  const isDeletedByWindowEnd = scope.overlapsWindow(deletion.request.sentAt, openEnd);
  if (!isDeletedByWindowEnd) return {};

  const { sentAt, client, endpoint, principal } = deletion.request;
  return { deleted: { time: isoTime(sentAt), ...packets.ref(sentAt), clientId: client.id, client: endpoint, principal } };
}

function chosenWrites({ configs }: Model, { scope }: ConfigOptions): ConfigWrite[] {
  // `selectsRequest` tests the request as a whole. With a filter for configs, the request must also name something that the filter selects.
  const matchesConfigFilter = ({ sentAt }: ConfigWrite) => !scope.filter?.choosesConfigs || scope.selectsPacketAndItsResource(sentAt);
  return configs
    .writes()
    .filter((write) => scope.selectsRequest(write) && scope.selectsResource(write.resource) && matchesConfigFilter(write));
}

function changesOf({ resource, edits }: ConfigWrite, { showSecrets, scope }: ConfigOptions): AlterationRow['changes'] {
  const { secrecy } = scope.model.configs.history;
  return edits.map(({ key, op, value }) => ({ key, op, ...redactable(value, !showSecrets && secrecy.isSecret(resource.type, key)) }));
}

function senderMembers({ apiVersion, client, endpoint, server, principal }: ConfigWrite) {
  return { apiVersion, clientId: client.id, client: endpoint, server: server.address, principal };
}

function outcomeMembers({ validateOnly, errorCode, errorMessage }: ConfigWrite) {
  return { validateOnly, errorCode, errorName: errorCode === null ? null : codeName(errorNames, errorCode), errorMessage };
}
