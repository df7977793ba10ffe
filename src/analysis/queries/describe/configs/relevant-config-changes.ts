// Selects the config changes and writes for a page in two steps: an index finds the candidates, and each of those is then tested.

import type { ConfigChange } from '../../../../configs/levels/change.ts';
import type { ConfigWrite } from '../../../../configs/messages/facts.ts';
import { isAccepted, isCreation } from '../../../../configs/messages/writes.ts';
import { isUnnamedBroker } from '../../../../configs/semantics/values.ts';
import type { Resource } from '../../../../protocol/decode/resources.ts';
import { configKey, topicKeyOf } from '../../../../protocol/schema/config-keys.ts';
import { BROKER, BROKER_LOGGER, GROUP, TOPIC } from '../../../../protocol/schema/enums.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { type Broker, brokerWithId, clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { groupAt } from '../../../entities/groups/groups.ts';
import { type Topic, topicAt } from '../../../entities/topics/topics.ts';
import { ANY_SUBJECT, indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { concerning, lookupKeysOf, type Mentioned, type Subjects } from '../../shared/subjects.ts';

// A "write" is a request that sets configs. A "change" is a new value of one key. Its `madeBy` is the write that made it, if captured.
// The "subjects" are the topics, groups, clients or brokers that the page is about.

/** The config changes that concern the subjects, or that they made. */
export function configChangesAbout(facts: ScopeFacts, subjects: Subjects): ConfigChange[] {
  const isRelevant = relevanceTest(facts, subjects);
  return candidateChanges(facts, lookupKeysOf(subjects)).filter((change) => isRelevant(targetOfChange(change)));
}

/**
 * The writes that concern the subjects or that they sent, and that are not listed as changes: the creations of topics, and the writes that
 * were refused, only validated, or unanswered without a visible effect.
 */
export function otherWritesAbout(facts: ScopeFacts, subjects: Subjects): ConfigWrite[] {
  const isRelevant = relevanceTest(facts, subjects);
  return candidateWrites(facts, lookupKeysOf(subjects)).filter((write) => isRelevant(targetOfWrite(write)));
}

/** What a change or a write applies to, and who sent it. */
interface Target {
  readonly resource: Resource;
  readonly configKeys: readonly string[];
  readonly server: Server;
  /** The sender; empty if the request is not in the capture. */
  readonly clients: readonly Client[];
}

function targetOfChange({ resource, key, server, madeBy }: ConfigChange): Target {
  return { resource, configKeys: [key], server, clients: madeBy ? [madeBy.client] : [] };
}

function targetOfWrite({ resource, edits, server, client }: ConfigWrite): Target {
  return { resource, configKeys: edits.map(({ key }) => key), server, clients: [client] };
}

const candidateChanges = indexedLookup(listedChanges, (change, facts) => indexKeysOf(facts, targetOfChange(change)));
const candidateWrites = indexedLookup(otherWrites, (write, facts) => indexKeysOf(facts, targetOfWrite(write)));

function listedChanges({ model, scope }: ScopeFacts): ConfigChange[] {
  return model.configs.changes().filter(({ resource, at, op }) => op !== 'CREATE' && !isUnnamedBroker(resource) && scope.isInWindow(at));
}

function otherWrites({ model: { configs }, scope }: ScopeFacts): ConfigWrite[] {
  const appliedWrites = new Set(configs.changes().map(({ madeBy }) => madeBy));
  const isListedAsChange = (write: ConfigWrite) => {
    if (isCreation(write)) return false;
    const isUnanswered = write.errorCode === null;
    return isAccepted(write) || (isUnanswered && appliedWrites.has(write));
  };
  return configs.writes().filter((write) => !isListedAsChange(write) && scope.isInWindow(write.sentAt));
}

/** A broker's config may concern all topics and brokers of its cluster, so it is a candidate for every page. */
function indexKeysOf(facts: ScopeFacts, target: Target): unknown[] {
  return isOfBroker(target.resource) ? [ANY_SUBJECT] : lookupKeysOf(directSubjectsOf(facts, target));
}

function isOfBroker({ type }: Resource): boolean {
  return type === BROKER || type === BROKER_LOGGER;
}

function relevanceTest(facts: ScopeFacts, subjects: Subjects): (target: Target) => boolean {
  const includesPageSubject = concerning(subjects);
  // The index has found all other candidates by one of the page's subjects.
  return (target) => !isOfBroker(target.resource) || includesPageSubject(subjectsOfBrokerConfig(facts, target, subjects));
}

/** The sender, and the topic or group whose config it is. */
function directSubjectsOf({ model }: ScopeFacts, { resource: { type, name }, server, clients }: Target): Mentioned {
  if (type === TOPIC) return { clients, topics: [topicAt(model, name, server)] };
  if (type === GROUP) return { clients, groups: [groupAt(model, name, server)] };
  return { clients };
}

/** The sender of a broker config, its broker, and those of the page's brokers and topics that inherit it. */
function subjectsOfBrokerConfig({ model }: ScopeFacts, { resource, configKeys, server, clients }: Target, subjects: Subjects): Mentioned {
  const { type, name } = resource;
  const isInCluster = ({ clusterId }: Topic | Broker) => clusterId === clusterIdOf(model, server);
  const isForAllBrokers = name === '';
  const isForTopics = type === BROKER && configKeys.some(concernsTopics);
  return {
    clients,
    brokers: isForAllBrokers ? subjects.brokers.filter(isInCluster) : [brokerWithId(model, Number(name), server)],
    topics: isForTopics ? subjects.topics.filter(isInCluster) : [],
  };
}

function concernsTopics(brokerKey: string): boolean {
  // A topic's key may have been set on brokers by mistake.
  const isTopicKey = configKey(TOPIC, brokerKey) !== undefined;
  const isInheritedByTopics = topicKeyOf(brokerKey) !== null;
  return isTopicKey || isInheritedByTopics;
}
