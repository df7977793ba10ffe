import { groupByFields, isNonEmpty, maxBy, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { hasEnded, type RepeatedFailure, recoveredMillis } from '../../findings/course.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { hasTwoCommitters, maySeekOnPurpose, type Rewinds, repeatedRewindsOf } from '../../inference/consumers/commit-rewinds.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import { countRereadRecords } from '../../inference/consumers/reread-records.ts';
import { splitAtGaps } from '../../inference/statistics/episodes.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { countedPartitions } from '../../wording/consumers/consumer-names.ts';
import { joinSentences } from '../../wording/sentences.ts';

const COMMIT_LATEST = message`so that it commits only the latest offsets of the partitions that it owns, and never an old copy`;

export const commitsWentBack: Rule = {
  code: 'commits-went-back',
  docs: {
    title: 'Committed offsets went back',
    what:
      'A consumer committed an offset below the committed one, at least 4 times in one partition. The coordinator accepts such a commit. ' +
      'If a restart or a rebalance follows, the group resumes at the lower offset, and processes records again. ' +
      "It is a problem if two clients overwrite each other's offsets, or if the fetches kept advancing. Otherwise it is a possible problem. " +
      'Resets by admin tools are not counted.',
    causes: [
      'The application commits an old copy of its offsets, for example from a timer or when it retries a commit.',
      'Several threads commit their records in the order in which they finish.',
      'The application keeps seeking back to retry a record, and commits its position in between.',
      'Two applications that assign their own partitions have the same group.id.',
    ],
    routineWhen: 'The application seeks back on purpose, to replay records or to wait until a record of a retry topic is due.',
    action:
      'If the application seeks back, find in its log which record fails. Otherwise change it so that it commits only the latest offset of each partition. ' +
      'If two applications share the group.id, give each its own.',
  },
  causedBy: ['consumer-stuck'],
  *find(model) {
    for (const series of groupByFields(repeatedRewindsOf(model), ({ group, partition }) => [group, partition.topic])) {
      const findings = splitAtGaps(series, REPETITION_MILLIS).map((episode) => ({ ...findingOf(model, episode), series }));
      yield* findings.sort((one, other) => other.count - one.count);
    }
  },
};

/** `episode` has the rewinds of one group in one topic. */
function findingOf(model: Model, episode: NonEmpty<Rewinds>): Finding {
  // One partition without seeks proves the fault. The capture may lack the fetches of the others, whose leaders are other brokers.
  const proven = episode.filter((each) => !maySeekOnPurpose(model, each));
  const isProven = isNonEmpty(proven);
  const example = maxBy(isProven ? proven : episode, ({ last }) => secondsOf(last));
  const { group, partition, run } = example;
  const count = countCommits(episode);
  const requests = episode.flatMap((each) => [each.run.request, each.run.latest.request]);
  const clients = unique([...requests, run.latest.previousCommit], ({ client }) => client);
  const partitions = unique(episode, (each) => each.partition);
  const course = episode.map(failuresOf);

  return findingFromRequests(requests, {
    title: message`the commits of ${say.group(group)} went back ${say.times(count)} in ${countedPartitions(partitions)}`,
    seen: [rewindSentence(example)],
    impact: impactSentence(model, example),
    outcome: hasEnded(course) && message`the commits then only advanced, for ${say.duration(recoveredMillis(course) ?? 0)}`,
    ...(isProven ? { ...diagnosisOf(model, example), harm: { kind: 'failed', count } } : doubtOf(example)),
    followUp: message`check whether the group processed records twice`,
    about: { clients, groups: [group], topics: [partition.topic] },
    count,
    course,
    resource: group,
    evidence: { view: 'lines', apis: unique(requests, ({ apiKey }) => apiKey), resource: group, since: episode[0].first },
    proof: run.latest.request.sentAt,
    subjects: [group],
  });
}

/** A commit that took several partitions back counts once. */
function countCommits(episode: readonly Rewinds[]): number {
  const distinctCount = sumOf(episode, ({ run }) => run.count - run.sharedCount);
  // A commit may have been counted for a partition that went back too rarely to be reported.
  const mostInOnePartition = maxOf(episode, ({ run }) => run.count);
  return Math.max(distinctCount, mostInOnePartition);
}

/** The offset also advances between two commits that go back, so one advance ends nothing. */
function failuresOf({ first, last, run: { count, pauses, advances } }: Rewinds): RepeatedFailure {
  return { first, last, count, pauses, successes: advances && { ...advances, timeToFailMillis: 0 } };
}

function diagnosisOf(model: Model, rewinds: Rewinds): Pick<Finding, 'probableCause' | 'action'> {
  const client = say.clientOnHost(rewinds.run.latest.request.client);
  if (hasTwoCommitters(model, rewinds))
    return {
      probableCause: message`two applications read this partition with the same group.id`,
      action: message`give ${client} a group.id of its own. Set that group's offsets before you restart it, or auto.offset.reset may make it skip or repeat records`,
    };

  return { action: message`change ${client} ${COMMIT_LATEST}` };
}

function doubtOf({ run }: Rewinds): Pick<Finding, 'doubt' | 'action'> {
  const client = say.clientOnHost(run.latest.request.client);
  return {
    doubt: message`the application may seek back on purpose, to retry or replay records`,
    action: message`check in the log of ${client} whether it seeks back, on purpose or to retry a record that fails. If it does not, change it ${COMMIT_LATEST}`,
  };
}

function rewindSentence({ run, partition }: Rewinds): Message {
  const { request, previousCommit, from, to } = run.latest;
  const previous =
    previousCommit.endpoint === request.endpoint ? 'it' : message`${say.client(previousCommit.client)} on another connection`;
  return message`the last time, ${say.client(request.client)} committed offset ${to} in partition ${partition.index}, after ${previous} had committed offset ${from}`;
}

function impactSentence(model: Model, { group, partition }: Rewinds): Message | null {
  const traffic = partition.topic.traffic.filter((each) => each.role === 'consumer' && soleGroupOfTraffic(model, each) === group);
  const records = countRereadRecords(model, traffic)?.minRecords ?? 0;
  return joinSentences(
    message`if a restart or a rebalance follows such a commit, the group processes the records from the lower offset again`,
    records > 0 && message`in this capture, it fetched at least ${say.pluralize(records, 'record')} again`,
  );
}
