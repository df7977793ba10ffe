// Decides whether an override came with its topic. Redpanda and some hosted services give a new topic overrides that the request didn't
// have. They are the first state of its level, and no client's change. A CreateTopics response lists them since version 5 (KIP-525).
// Otherwise the first DescribeConfigs response shows them, and `timeline` notes that a request outside the capture would look the same.

import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { type ConfigWrite, MAX_SEARCHED_ITEMS } from '../messages/facts.ts';
import type { Update } from '../messages/updates.ts';
import { isAccepted } from '../messages/writes.ts';
import { ownSource, reported } from '../semantics/values.ts';
import type { LevelReport } from './level.ts';
import type { LevelHistory } from './level-history.ts';

/** The overrides in a CreateTopics response, by key. */
export function listedOverridesOf({ resource, createdConfigs, server, answeredAt }: ConfigWrite): [string, LevelReport][] {
  const overrides = createdConfigs?.entries.filter(({ source }) => source === ownSource(resource)) ?? [];
  return overrides.map(({ key, value, source }) => [key, { state: reported(resource, value, source), server, at: answeredAt }]);
}

/** The time of an accepted creation, or null if its response or the metadata log lists the topic's overrides. */
export function unlistedCreationTime({ write, records }: Update): PacketPosition | null {
  if (write === null || !isAccepted(write)) return null;
  return write.createdConfigs === null && records.length === 0 ? write.answeredAt : null;
}

/** Whether a report may show an override that an unlisted creation gave. `namedAt` is the last request or response that had the key. */
export function mayBeOfCreation(
  level: LevelHistory,
  report: LevelReport,
  createdAt: PacketPosition,
  namedAt: PacketPosition | null,
): boolean {
  const isFirstSinceCreation = level.state.isSet === false && (namedAt === null || !isAfter(namedAt, createdAt));
  if (!report.state.isSet || !isFirstSinceCreation) return false;
  if (!(elapsed(createdAt, report.at) < PROPAGATION_MILLIS)) return true;

  // The server's override stays. One that is read just after the creation, and is then gone without a write, was the deleted topic's.
  const next = level.reportsAfter(report.at, MAX_SEARCHED_ITEMS).find(({ isWrite, state }) => isWrite || !state.isSet);
  return next === undefined || next.isWrite === true;
}

export function applyOverrideOfCreation(level: LevelHistory, report: LevelReport, createdAt: PacketPosition): void {
  // The creation was taken to remove an override of the deleted topic, but the new topic has one too.
  if (level.changes.at(-1)?.madeBy?.answeredAt === createdAt) level.changes.pop();

  level.forget();
  level.endDoubt(report.at);
  level.current = report;
  level.isDirectlyKnown = true;
  level.deletedAt = null;
}
