import { unique } from '../../../../base/collections.ts';
import { pluralize } from '../../../../base/text/quantities.ts';
import type { ConfigResource } from '../../../../configs/messages/facts.ts';
import { allDescriptions } from '../../../../configs/messages/writes.ts';
import type { UnseenRow } from '../../../../contract/rows.ts';
import { hidesTraffic, totalOf, type Unread, undecryptedConnections } from '../../../../contract/unread.ts';
import { isMaskedValue } from '../../../../protocol/decode/inline-secrets.ts';
import { unreadTexts } from '../../../../wording/unread.ts';
import { unreadData } from '../../../entities/connections/connections.ts';
import { onlyCapturedSide } from '../../../inference/capture/tcp-coverage.ts';
import type { Model } from '../../../model/model.ts';
import type { Scope } from '../../../scope/scope.ts';

// An `unseen` row is a caveat: it says what the capture doesn't show, so that an empty result isn't taken as proof that nothing happened.

/** The `count` of a caveat that isn't about a number of things. */
const NO_COUNT = 0;

const ONE_SIDE_TEXTS = {
  requests: "Incomplete capture: it has only the requests, so it can't show errors or what clients received",
  responses: 'Incomplete capture: it has only the responses, of which only those of DescribeConfigs can be decoded',
};

export function unseen(reason: UnseenRow['reason'], count: number, explanation: string): UnseenRow {
  return { type: 'unseen', reason, count, explanation };
}

function unreadRow(reason: UnseenRow['reason'], unread: readonly Unread[]): UnseenRow {
  return unseen(reason, totalOf(unread).count, unreadTexts(unread).join('. '));
}

/** The reasons why a result about configs may be incomplete although all data was read. No diagnostic reports them. */
export function doubtRows(scope: Scope): UnseenRow[] {
  return [...unconfirmedWriteRows(scope), ...maskedValueRows(scope)];
}

/** What is missing from the capture, or could not be read. */
export function unreadRows(model: Model): UnseenRow[] {
  const { record } = model.capture;
  if (record === null || record.packets === 0) return [unseen('no-packets', NO_COUNT, 'The capture has no packets')];

  const rows = Array.from(model.limits.dropped, ([what, count]) =>
    unseen('limit', count, `A limit was reached, and ${count} ${what} were dropped: narrow the question with --resource or --since`),
  );

  const unread = unreadData(model).filter(hidesTraffic);
  const encrypted = undecryptedConnections(unread);
  if (encrypted.length > 0) rows.push(unreadRow('encrypted', encrypted));
  else if (record.connections.kafka === 0) rows.push(unseen('no-kafka', NO_COUNT, 'The capture has no Kafka traffic'));

  // `answer-limited` is about a limit of the analysis, and not about data that the capture lacks.
  const missingData = unread.filter((each) => each.diagnostic !== 'answer-limited' && !encrypted.includes(each));
  return [...rows, ...missingDataRows(model, missingData)];
}

function missingDataRows(model: Model, missingData: readonly Unread[]): UnseenRow[] {
  const onlySide = onlyCapturedSide(model);
  if (onlySide !== null) return [unseen('lost', totalOf(missingData).count, ONE_SIDE_TEXTS[onlySide])];
  return missingData.length > 0 ? [unreadRow('lost', missingData)] : [];
}

/** A caveat for the config changes whose response wasn't seen, so that their `errorCode` is null. */
export function unconfirmedWriteRows(scope: Scope): UnseenRow[] {
  const writes = scope.model.configs.writes();
  const count = writes.filter((write) => write.errorCode === null && !write.validateOnly && scope.selectsRequest(write)).length;
  if (count === 0) return [];

  const explanation = `${pluralize(count, 'config change')} may have taken effect, but no response was seen (see summary --rows alteration)`;
  return [unseen('lost', count, explanation)];
}

/** A caveat for the described values that contain a secret. Two such values count as equal if they differ only under the asterisks. */
function maskedValueRows(scope: Scope): UnseenRow[] {
  const resources = [...scope.model.configs.resources()].filter((resource) => scope.selectsResource(resource));
  const descriptions = resources.flatMap((resource) => resource.descriptions.filter(({ last }) => scope.selectsPacket(last)));
  const sets = unique(descriptions, ({ configs }) => configs);
  const masked = sets.flatMap(({ entries }) => entries.filter(({ key, value }) => isMaskedValue(value) && scope.selectsKey(key)));
  const count = unique(masked, ({ key }) => key).length;
  if (count === 0) return [];

  const explanation = `A secret hides part of the value of ${pluralize(count, 'config key')}. That part is compared only with --show-secrets`;
  return [unseen('masked', count, explanation)];
}

/** A `clocks` row if the order of changes depends on clocks that could not be aligned. */
export function unalignedClockRows({ capture }: Model): UnseenRow[] {
  const explanation =
    "The captures' clocks could not be aligned. If they differ, changes may be in the wrong order and have wrong old values";
  const hasUnsteadyClockOffset = capture.clockOffsetChanges.length > 0;
  return capture.hasUnalignedClocks || hasUnsteadyClockOffset ? [unseen('clocks', NO_COUNT, explanation)] : [];
}

/** A `no-configs` row if the capture has Kafka traffic, but no client read or wrote a config that matches the filter. */
export function noConfigRows(scope: Scope): UnseenRow[] {
  const { capture, configs } = scope.model;
  for (const resource of configs.resources()) {
    if (scope.selectsResource(resource) && isReadOrWritten(scope, resource)) return [];
  }
  const kafkaConnectionCount = capture.record?.connections.kafka ?? 0;
  if (kafkaConnectionCount === 0) return [];

  return [unseen('no-configs', NO_COUNT, `The capture shows no ${scope.filter === null ? '' : 'matching '}config being read or written`)];
}

/** Whether a matching key of a resource is in the metadata log, in a matching request, or in a matching response. */
function isReadOrWritten(scope: Scope, resource: ConfigResource): boolean {
  const hasMatchingKey = ({ key }: { readonly key: string | null }) => key !== null && scope.selectsKey(key);
  if (resource.records.some(hasMatchingKey)) return true;
  if (resource.writes.some((write) => scope.selectsRequest(write) && write.edits.some(hasMatchingKey))) return true;

  // With `--key`, the configs in CreateTopics responses count too.
  const hasKeyFilter = scope.filter?.options.key !== undefined;
  const descriptions = hasKeyFilter ? allDescriptions(resource) : resource.descriptions;
  return descriptions.some(({ last, configs }) => scope.selectsPacket(last) && configs.entries.some(hasMatchingKey));
}

/**
 * Appends caveats to a result. Tables get all of them. Machine-readable output gets them only if the result is empty or a limit cut it;
 * otherwise standard error has them, so that a CSV file stays one table.
 */
export function* withUnseen<Row>(rows: Iterable<Row>, caveats: readonly UnseenRow[], isForTables: boolean): Generator<Row | UnseenRow> {
  let isEmpty = true;
  for (const row of rows) {
    isEmpty = false;
    yield row;
  }
  yield* caveats.filter(({ reason }) => isForTables || isEmpty || reason === 'limit');
}
