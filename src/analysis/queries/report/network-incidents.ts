// What the report's timeline shows of the network. `harmfulSubjects` are the faults and brokers that harmful findings are about.

import { sumOf } from '../../../base/collections.ts';
import { durationText, pluralize } from '../../../base/text/quantities.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { faultNames } from '../../../wording/path-faults.ts';
import type { TimeSpan } from '../../../wording/report.ts';
import type { LinkSubject } from '../../findings/rule.ts';
import { serverSilences } from '../../inference/brokers/outages/silent-servers.ts';
import { faultKinds, type PathFault, pathFaults } from '../../inference/network/path-faults.ts';
import { type NetworkPath, pathKey, paths } from '../../inference/network/paths.ts';
import { hasSlowNetwork, type SlowFollowerPeriod, slowFollowers } from '../../inference/replication/slow-followers.ts';
import type { Model } from '../../model/model.ts';

/** A time of trouble on the path between one client host and one server. */
export interface NetworkIncident {
  readonly path: NetworkPath | undefined;
  /** Null for the start of the time axis. */
  readonly first: PacketTime | null;
  /** NaN if the duration is unknown. */
  readonly millis: number;
  readonly text: string;
  readonly isHarmful: boolean;
}

/** Network faults, the most severe kind first, then silent servers, and then followers with a slow network. */
export function networkIncidents(model: Model, harmfulSubjects: ReadonlySet<LinkSubject>, span: TimeSpan): NetworkIncident[] {
  return [...faultIncidents(model, harmfulSubjects), ...silenceIncidents(model), ...followerIncidents(model, harmfulSubjects, span)];
}

function faultIncidents(model: Model, harmfulSubjects: ReadonlySet<LinkSubject>): NetworkIncident[] {
  return pathFaults(model)
    .toSorted((one, other) => faultKinds.indexOf(one.kind) - faultKinds.indexOf(other.kind))
    .flatMap((fault) => occurrencesOf(fault).map((each) => ({ ...each, text: faultText(fault), isHarmful: harmfulSubjects.has(fault) })));
}

/**
 * Where and when to draw a fault. If it consists of `stalls`, which are events on single connections, each is drawn separately, since hours
 * may lie between them. Any other fault is drawn for its whole duration on each of its paths.
 */
function occurrencesOf({ paths, stalls, first, millis }: PathFault) {
  if (stalls.length === 0) return paths.map((path) => ({ path, first, millis }));

  const byKey = new Map(paths.map((path) => [pathKey({ client: path.host, server: path.server }), path]));
  return stalls.map((stall) => ({ ...stall, path: byKey.get(pathKey(stall)) }));
}

function faultText({ kind, episodes, paths }: PathFault): string {
  if (kind !== 'loss') return faultNames[kind];

  const segmentCount = sumOf(episodes, ({ amount }) => amount);
  const extent = paths.length > 1 ? ` on ${paths.length} paths` : '';
  return `${faultNames[kind]}: ${pluralize(segmentCount, 'segment')} retransmitted${extent}`;
}

function silenceIncidents(model: Model): NetworkIncident[] {
  const stalls = serverSilences(model).flat();
  return stalls.map((stall) => ({ ...stall, path: paths(model).get(pathKey(stall)), text: 'server silent', isHarmful: true }));
}

/**
 * The incident of a follower with a slow network spans the whole axis. The round trip that is recorded for a path is its shortest one, so a
 * long one means that the path was slow all the time.
 */
function followerIncidents(model: Model, harmfulSubjects: ReadonlySet<LinkSubject>, { start, end }: TimeSpan): NetworkIncident[] {
  return slowFollowers(model)
    .filter(hasSlowNetwork)
    .map((follower) => ({
      path: follower.path,
      first: null,
      millis: end - start,
      text: followerText(follower),
      isHarmful: harmfulSubjects.has(follower.broker),
    }));
}

/** Describes the slow follower, and one other follower for comparison. */
function followerText(slow: SlowFollowerPeriod): string {
  const followerTexts = [slow, ...slow.others.slice(0, 1)].map(({ broker, delayMillis, path }) => {
    const roundTrip = typeof path?.rttMillis === 'number' ? `round trip ${durationText(path.rttMillis)}, ` : '';
    return `follower ${broker.nodeId}: ${roundTrip}confirms after ${durationText(delayMillis)}`;
  });
  return followerTexts.join('; ');
}
