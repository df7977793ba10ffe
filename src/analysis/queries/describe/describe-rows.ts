// The output of `describe` for programs. The choice is what the command line asks for, and its subjects are the matching topics, groups,
// clients, hosts and brokers.

import type { DescribeRow } from '../../../contract/describe-rows.ts';
import type { TrafficRow } from '../../../contract/traffic-rows.ts';
import { logsOf } from '../../entities/topics/topics.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { profileRow } from '../shared/clients/profiles.ts';
import { mayBeNonDefault } from '../shared/configs/config-text.ts';
import { lastValueRow, lastValuesOf } from '../shared/configs/last-values.ts';
import { involves } from '../shared/replication/replicas.ts';
import { type DescribeOptions, isAboutConfigs, ScopeFacts } from '../shared/scope-facts.ts';
import { chosenSubjects, hasAnySubject, type Subjects } from '../shared/subjects.ts';
import { hostText } from '../shared/tables/host-text.ts';
import { NO_STYLE } from '../shared/tables/section-style.ts';
import { historyRows } from '../timeline/timeline.ts';
import { idlePartitionRow } from '../traffic/partition-rows.ts';
import { TrafficQuery } from '../traffic/traffic.ts';
import { chosenResources, isChosenResource } from './configs/chosen-resources.ts';
import { findingsAbout } from './subject-findings.ts';

/** The rows that other commands have for the chosen subjects, and the last values of their configs. */
export function* describeRows(options: DescribeOptions, choice: SubjectChoice): Generator<DescribeRow> {
  const facts = new ScopeFacts(options, NO_STYLE);
  const subjects = chosenSubjects(facts, choice);
  const isUnfiltered = choice.filter === null;

  if (isAboutConfigs(options)) {
    yield* configRows(facts, choice, subjects);
    return;
  }

  if (isUnfiltered) yield* facts.findings.map(({ row }) => row);
  else if (hasAnySubject(subjects)) yield* findingsAbout(facts, subjects).map(({ row }) => row);

  yield* configRows(facts, choice, subjects);
  yield* profileRows(facts, subjects);
  yield* isUnfiltered ? new TrafficQuery(facts.scope).rows() : trafficRows(facts, subjects);
  yield* idlePartitionRows(facts, subjects, isUnfiltered);
  yield* facts.brokers.rows(subjects.brokers);
  if (!isUnfiltered) yield* replicaRows(facts, subjects);
}

/** The last values and the history of the chosen resources, and the changes that the chosen clients made. */
function* configRows(facts: ScopeFacts, choice: SubjectChoice, { clients }: Subjects): Generator<DescribeRow> {
  const { model, options } = facts;
  const isChosenKey = options.keyFilter ?? (() => true);

  for (const configured of chosenResources(facts, choice)) {
    for (const last of lastValuesOf(configured, options)) {
      const isChosenValue = !options.onlySet || mayBeNonDefault(configured.resource.type, last);
      if (isChosenKey(last.key) && isChosenValue) yield lastValueRow(configured, last, options);
    }
  }

  const clientIds = new Set(clients.map(({ id }) => id));
  for (const row of historyRows(model, options)) {
    const isOfChosenResource = isChosenResource(choice, Number(row.resourceType), row.resourceName);
    const isByChosenClient = row.by.some(({ clientId }) => clientIds.has(clientId));
    if ((isOfChosenResource || isByChosenClient) && isChosenKey(row.key)) yield row;
  }
}

/** The profiles of the chosen clients, and of the members of the chosen groups. */
function* profileRows(facts: ScopeFacts, subjects: Subjects): Generator<DescribeRow> {
  const { model, options } = facts;
  const members = subjects.groups.flatMap((group) => facts.membersOf(group));
  for (const client of new Set([...subjects.clients, ...members.map((member) => facts.requestOf(member).client)])) {
    const profile = model.profiles.of(client);
    if (profile) yield profileRow(model, profile, options.packets);
  }
}

/** The rows of `traffic` about the subjects, with the lag of the clients' groups. These rows have only names, so names are compared. */
function* trafficRows(facts: ScopeFacts, { topics, groups, clients }: Subjects): Generator<TrafficRow> {
  const topicNames = new Set(topics.map(({ name }) => name));
  const groupIds = new Set(groups.map(({ id }) => id));
  const senders = new Set(clients.map(({ id, host }) => `${hostText(host)} ${id}`));

  const chosenClients = new Set(clients);
  const trafficOfClients = facts.traffic.filter(({ request }) => chosenClients.has(request.client));
  const clientGroupIds = new Set(trafficOfClients.flatMap((each) => facts.groupsOf(each)).map(({ id }) => id));

  const isChosen = (row: TrafficRow) => {
    if (row.topic !== null && topicNames.has(row.topic)) return true;
    if (row.type === 'flow') return (row.group !== null && groupIds.has(row.group)) || senders.has(`${row.client} ${row.clientId}`);
    if (row.type === 'group' || row.type === 'lag') return groupIds.has(row.group) || clientGroupIds.has(row.group);
    return false;
  };
  for (const row of new TrafficQuery(facts.scope).rows()) if (isChosen(row)) yield row;
}

/** The partitions without traffic, which `traffic` leaves out: those of the chosen topics or, without a filter, those that are offline. */
function* idlePartitionRows({ model, scope, leaders }: ScopeFacts, { topics }: Subjects, isUnfiltered: boolean): Generator<DescribeRow> {
  const chosenTopics = new Set(topics);
  const logs = logsOf(model, scope.filteredCounts.volumes.traffic);
  for (const partition of leaders.partitions()) {
    const isOffline = (leaders.leaderIdOf(partition) ?? 0) < 0;
    const isChosen = isUnfiltered ? isOffline : chosenTopics.has(partition.topic);
    if (isChosen && !logs.has(partition)) yield idlePartitionRow(scope, leaders, partition);
  }
}

/** The replicas of the chosen topics, and those whose follower or leader is a chosen broker. */
function* replicaRows({ replicas }: ScopeFacts, { topics, brokers }: Subjects): Generator<DescribeRow> {
  const chosenTopics = new Set(topics);
  // A chosen broker may have a replica of any topic, so all partitions are then searched.
  const partitions = replicas.partitions(({ topic }) => chosenTopics.has(topic) || brokers.length > 0);
  for (const partition of partitions)
    for (const replica of replicas.followersOf(partition))
      if (chosenTopics.has(partition.topic) || brokers.some((broker) => involves(replica, broker))) yield replica.row;
}
