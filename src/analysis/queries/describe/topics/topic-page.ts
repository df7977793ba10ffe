import { sumOf, unique } from '../../../../base/collections.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import type { DescribePage, Section } from '../../../../wording/description.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { allConfigsOf } from '../../shared/configs/last-values.ts';
import { clientOffsetsInTopics, offsetsAbout, trafficAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientOption, groupOption, NO_SUBJECTS } from '../../shared/subjects.ts';
import { name } from '../../shared/tables/cells.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { punctuated } from '../../shared/tables/table.ts';
import { growthOf, partitionsOf } from '../../shared/topics/partition-counts.ts';
import { damageCaveat, inferredNameCaveats, leaderCaveats } from '../capture/coverage.ts';
import { configSectionsByServer } from '../configs/config-sections.ts';
import { troubleSections } from '../consumers/progress-sections.ts';
import { readSection } from '../consumers/read-section.ts';
import { openingSections } from '../opening-sections.ts';
import { writeSection } from '../producers/write-section.ts';
import { leaderChangeSection } from '../replication/leader-change-section.ts';
import { lossSection } from '../replication/loss-section.ts';
import { reassignmentSection } from '../replication/reassignment-section.ts';
import { topicFollowerSection } from '../replication/replica-sections.ts';
import { groupSection } from '../subject-sections.ts';
import { timestampSection } from '../traffic/timestamp-section.ts';
import type { TrafficView } from '../traffic/traffic-rows.ts';
import { keySection } from './key-section.ts';
import { partitionSection } from './partition-section.ts';
import { recordSection } from './record-sections.ts';

export function topicPage(facts: ScopeFacts, topic: Topic): DescribePage {
  const traffic = trafficAbout(facts, [topic]);
  const offsets = offsetsAbout(facts, [topic]);
  const groups = [...new Set([...traffic.flatMap((each) => facts.groupsOf(each)), ...offsets.map(({ group }) => group)])];
  const view: TrafficView = { traffic, about: 'topic', subject: { topics: [topic] } };

  return {
    title: say.topic(topic),
    introduction: introductionOf(facts, topic),
    caveats: punctuated([...leaderCaveats(facts, [topic]), damageCaveat(facts.damagedUsages), ...inferredNameCaveats(traffic)]),
    sections: [
      ...troubleSections(facts, groups, topic),
      ...openingSections(facts, { ...NO_SUBJECTS, topics: [topic] }, topic.clusterId),
      ...configSectionsByServer(facts, allConfigsOf(facts, TOPIC, topic.name, topic.clusterId)),
      unseenWriterSection(facts, topic, traffic) ?? writeSection(facts, 'Writers', view),
      lossSection(facts, view),
      readSection(facts, 'Readers', view),
      groupSection(facts, groups, topic),
      partitionSection(facts, topic, traffic),
      leaderChangeSection(facts, topic),
      reassignmentSection(facts, topic),
      topicFollowerSection(facts, topic),
      recordSection(facts, topic, traffic),
      keySection(facts, topic),
      timestampSection(facts, view),
    ],
    related: [
      ...groups.map(groupOption),
      ...traffic.filter(({ role }) => role !== 'follower').map(({ request }) => clientOption(request.client)),
    ],
  };
}

/** `6 partitions, 3 replicas, topic id W3Am…` */
function introductionOf(facts: ScopeFacts, topic: Topic): Message {
  const { id, isUnnamed } = topic;
  const replicaCounts = partitionsOf(facts, topic)
    .map((partition) => facts.leaders.stateOf(partition)?.replicas.length ?? 0)
    .filter((count) => count > 0);
  const noun = replicaCounts.every((count) => count === 1) ? 'replica' : 'replicas';

  return say.joined(
    ', ',
    quantityText(facts, facts.partitionCountOf(topic), (count) => say.pluralize(count, 'partition')),
    replicaCounts.length > 0 && message`${rangeMessage(replicaCounts, say.number)} ${noun}`,
    id !== null && !isUnnamed && message`topic id ${name('topic', id)}`,
  );
}

/** For a topic whose log grew although the capture shows no producer; otherwise null. */
function unseenWriterSection(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Section | null {
  if (traffic.some(({ role }) => role === 'producer')) return null;

  const partitions = unique(clientOffsetsInTopics(facts, [topic]), ({ partition }) => partition);
  const growth = sumOf(partitions, (partition) => growthOf(facts, partition));
  if (growth === 0) return null;

  const whereabouts = blindSpotOf(facts.model, 'writes', { topics: [topic] }) === null ? 'not in the capture' : 'unknown';
  return { title: 'Writers', note: message`${whereabouts}, though the log grew by ${say.pluralize(growth, 'offset')}` };
}
