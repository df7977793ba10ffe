import { grouped, type NonEmpty, unique } from '../../../base/collections.ts';
import { visibleText } from '../../../base/text/config-values.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, plain, typed } from '../../../contract/message.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { type Acl, ANY_PRINCIPAL, coversResource } from '../../../protocol/schema/acls.ts';
import { configKey, misplacedText, topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { BROKER, BROKER_LOGGER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { type Quota, quotaEntitiesOf, quotaId } from '../../../protocol/schema/quotas.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import { brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { groupAt } from '../../entities/groups.ts';
import { type Operation, operationsOf } from '../../entities/operations.ts';
import { namedResource } from '../../entities/resources.ts';
import { topicAt } from '../../entities/topics.ts';
import { sentence } from '../../findings/render.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { grantMessage } from '../../findings/wording/acl-sentences.ts';
import { quotedValue, resourcesMessage, valuesMessage } from '../../findings/wording/config-changes.ts';
import { operationMessage } from '../../findings/wording/operations.ts';
import { quotaMessage, quotaValueMessage } from '../../findings/wording/quota-sentences.ts';
import { quotaClientOf, quotasFor } from '../../inference/requests/quota-decisions.ts';
import { spanOf } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import { isAccepted, isCreation } from '../../model/configs/causes.ts';
import type { ConfigChange, ConfigWrite } from '../../model/configs/facts.ts';
import type { Server } from '../../model/server.ts';
import { type Event, eventSection } from './events.ts';
import type { PageFacts } from './page-facts.ts';
import { concerning, type Mentioned, type Subjects, soleClient } from './subjects.ts';
import { table } from './table.ts';

/** The changes of configs, refused ones too, and the admin operations that the subjects made or that were made to them. */
export function changeSection(facts: PageFacts, subjects: Subjects): Section {
  const { cluster, scope } = facts;
  const isConcerned = concerning(subjects);
  const isAbout = (resource: Resource, keys: readonly string[], server: Server, by: Origin | null) =>
    isConcerned({ ...mentionedIn(facts, subjects, resource, keys, server), clients: by ? [by.client] : [] });
  const changes = cluster.configs
    .changes()
    .filter(({ resource, key, server, by, at, op }) => op !== 'CREATE' && scope.overlaps(at) && isAbout(resource, [key], server, by));
  const writes = cluster.configs
    .writes()
    .filter((write) => isCreation(write) || (!isAccepted(write) && write.errorCode !== null))
    .filter(
      (write) =>
        scope.overlaps(write.first) &&
        isAbout(
          write.resource,
          write.edits.map(({ key }) => key),
          write.server,
          write,
        ),
    );
  const operations = operationsOf(cluster).filter(
    (each) => each.kind !== 'topic-created' && scope.overlaps(each.origin.first) && isOperationAbout(facts, subjects, isConcerned, each),
  );
  const actor: Actor = (origin) => (origin.client === soleClient(subjects) ? plain('the client') : say.actor(origin));
  return eventSection(facts, 'Changes', [
    ...changeEvents(changes, actor),
    ...writeEvents(facts, writes, actor),
    ...operationEvents(operations, actor),
  ]);
}

/** A broker's config concerns a topic if the topic inherits it, or if it is a topic's key that was set on brokers by mistake. */
function mentionedIn(
  { cluster }: PageFacts,
  subjects: Subjects,
  { type, name }: Resource,
  keys: readonly string[],
  server: Server,
): Mentioned {
  if (type === TOPIC) return { topics: [topicAt(cluster, name, server)] };
  if (type === GROUP) return { groups: [groupAt(cluster, name, server)] };
  if (type !== BROKER && type !== BROKER_LOGGER) return {};
  const inCluster = <Item extends { readonly clusterId: string | null }>(all: readonly Item[]) =>
    all.filter(({ clusterId }) => clusterId === clusterIdOf(cluster, server));
  const isForTopics = type === BROKER && keys.some((key) => configKey(TOPIC, key) !== undefined || topicKeyOf(key) !== null);
  return {
    brokers: name === '' ? inCluster(subjects.brokers) : [brokerWithId(cluster, Number(name), server)],
    topics: isForTopics ? inCluster(subjects.topics) : [],
  };
}

/** The sender of a request; on a client's own page, `the client`. */
type Actor = (origin: Origin) => Message;

/** Requests that changed nothing, or of which that isn't known, often name dozens of keys. */
function changeEvents(changes: readonly ConfigChange[], actor: Actor): Event[] {
  const isBulk = ({ op, effect }: ConfigChange) => op === 'DELETE' && (effect === 'none' || effect === 'unknown');
  const kinds = grouped(changes, (change) => {
    const { by, resource, key, from, to, effect, op, edit } = change;
    return [by?.client.serial, resource.type, effect, op, isBulk(change) || [key, from.value, to, edit?.value]];
  });
  return kinds.map((alike) => ({
    ...spanOf(alike.map(({ at }) => at)),
    weight: alike[0].effect === 'none' ? 1 : alike[0].by === null ? 2 : 3,
    text: () => changeSentences(alike, actor),
  }));
}

function changeSentences(changes: NonEmpty<ConfigChange>, actor: Actor): Sentences {
  const [change] = changes;
  const { by, resource, key, effect, op, edit, from, isSecret, inherited } = change;
  const keys = unique(changes, (each) => each.key).map((each) => plain(visibleText(each)));
  const config = message`${say.listed(keys)} of ${resourcesMessage(changes)}`;
  const repeats = Math.floor(changes.length / keys.length / unique(changes, (each) => each.resource.name).length);
  const times = repeats > 1 ? message`, ${say.times(repeats)}` : [];
  if (by === null)
    return [message`${config} changed${valuesMessage(change)}${inherited.length > 0 ? ', because it is inherited' : ''}${times}`];
  const unconfirmed = by.errorCode === null && plain('no response was seen');
  const sent = !isSecret && edit?.value ? message` to ${quotedValue(edit.value)}` : [];
  const request = message`${actor(by)} ${op === 'DELETE' ? message`deleted ${config}` : message`set ${config}${sent}`}${times}`;
  if (effect === 'not-applied') {
    const misplaced = misplacedText(resource.type, key);
    return [request, plain('the broker accepted that, but it had no effect'), misplaced !== null && plain(`that key is ${misplaced}`)];
  }
  if (effect === 'none') {
    const kept = keys.length === 1 && !isSecret && from.value !== null && message`it stayed ${quotedValue(from.value)}`;
    return [request, say.joined(': ', plain('that changed nothing'), kept)];
  }
  if (effect === 'unknown') return [request, plain('what was set before was not seen'), unconfirmed];
  const action = op === 'DELETE' ? message`deleted ${config}, which took it` : message`changed ${config}`;
  return [
    message`${actor(by)} ${action}${valuesMessage(change)}${times}`,
    op === 'RESET' && plain('its AlterConfigs request left that key out, and such a request replaces all overrides'),
    unconfirmed,
  ];
}

/** Creations of topics, and the writes that changed nothing because they were refused, unanswered or only validated. */
function writeEvents({ cluster, options }: PageFacts, writes: readonly ConfigWrite[], actor: Actor): Event[] {
  const kinds = grouped(writes, ({ client, apiKey, resource, edits, errorCode, validateOnly, layout }) => [
    client.serial,
    apiKey,
    resource.type,
    edits,
    errorCode,
    validateOnly,
    layout,
  ]);
  const text = (alike: NonEmpty<ConfigWrite>): Sentences => {
    const [write] = alike;
    const { resource, edits, errorCode, validateOnly, layout } = write;
    const settings = edits.map(({ key, value }) => {
      const isHidden = value === null || (!options.showSecrets && cluster.configs.history.secrecy.isSecret(resource.type, key));
      return message`${plain(visibleText(key))}${isHidden ? '' : message`=${typed('value', value, visibleText(value))}`}`;
    });
    const partitions = layout?.givenPartitions ?? layout?.partitions ?? 0;
    const asked = [...(partitions > 0 ? [say.counted(partitions, 'partition')] : []), ...settings];
    const verb = isAccepted(write) ? 'created' : isCreation(write) ? 'asked to create' : 'asked to alter';
    const repeats = Math.floor(alike.length / unique(alike, (each) => each.resource.name).length);
    return [
      message`${actor(write)} ${verb} ${resourcesMessage(alike)}${asked.length > 0 ? message` (${say.joined(', ', ...asked)})` : ''}${repeats > 1 ? message`, ${say.times(repeats)}` : ''}`,
      errorCode === null ? plain('no response was seen') : errorCode !== 0 && message`the broker answered ${say.error(errorCode)}`,
      validateOnly && plain('the request was only a validation'),
    ];
  };
  return kinds.map((alike) => ({ ...spanOf(alike.map(({ first }) => first)), weight: 2, text: () => text(alike) }));
}

function isOperationAbout(
  facts: PageFacts,
  subjects: Subjects,
  isConcerned: (mentioned: Mentioned) => boolean,
  operation: Operation,
): boolean {
  if (isConcerned({ clients: [operation.origin.client] })) return true;
  if ('topic' in operation) return isConcerned({ topics: [operation.topic] });
  if ('group' in operation) return isConcerned({ groups: [operation.group], topics: 'topics' in operation ? operation.topics : [] });
  const origins = originsOf(facts, subjects);
  if ('acl' in operation) return isAclAbout(facts, subjects, origins, operation.acl);
  if ('user' in operation)
    return facts.failures.some(({ origin, details }) => details.login?.user === operation.user && subjects.clients.includes(origin.client));
  return origins.some((origin) => mayApplyTo(facts, origin, operation));
}

function operationEvents(operations: readonly Operation[], actor: Actor): Event[] {
  return grouped(operations, (each) => [each.origin.client.serial, { ...each, origin: null, target: null }]).map((alike) => ({
    ...spanOf(alike.map(({ origin }) => origin.first)),
    weight: 3,
    text: () => [
      message`${actor(alike[0].origin)} ${operationMessage(alike[0])}${alike.length > 1 ? message`, ${say.times(alike.length)}` : ''}`,
    ],
  }));
}

/** A request of each of the subjects' clients. */
function originsOf({ cluster }: PageFacts, { clients }: Subjects): Origin[] {
  return clients.flatMap((client) => {
    const profile = cluster.profiles.of(client);
    return profile ? { ...profile.lifeCycle.latest, principal: profile.principals[0] ?? null } : [];
  });
}

/** An ACL concerns a client if it names its user, or covers a resource that the client used or was refused. */
function isAclAbout({ cluster, failures }: PageFacts, subjects: Subjects, origins: readonly Origin[], acl: Acl): boolean {
  const refused = failures.flatMap(({ origin, resource }) => (resource && subjects.clients.includes(origin.client) ? resource : []));
  const resources = [...[...subjects.topics, ...subjects.groups].map(namedResource), ...refused];
  const isForUser = origins.some((origin) => [ANY_PRINCIPAL, principalOf(cluster, origin)].includes(acl.principal));
  return isForUser || resources.some((resource) => coversResource(acl, resource));
}

/** A client whose login the capture lacks may be any user. */
function mayApplyTo({ cluster }: PageFacts, origin: Origin, { entity, key }: Pick<Quota, 'entity' | 'key'>): boolean {
  const { user, clientId } = quotaClientOf(cluster, origin);
  const client = { user: user ?? entity.find(({ type }) => type === 'user')?.name ?? null, clientId };
  return quotaEntitiesOf(client).some((each) => quotaId({ entity: each, key }) === quotaId({ entity, key }));
}

/** The ACLs and quotas that applied at the end. `server` is any server of the subjects' cluster. */
export function accessSection(facts: PageFacts, subjects: Subjects, server: Server | undefined): Section {
  const { cluster } = facts;
  const { operations } = cluster;
  const seen = [...operations.all(), ...operations.aclListings.all(), ...operations.quotaListings.all()].filter(({ origin }) =>
    facts.hasHappened(origin.last),
  );
  if (server === undefined || seen.length === 0) return { title: 'ACLs and quotas' };
  const moment = { at: spanOf(seen.map(({ origin }) => origin.last)).last };
  const { acls, quotas } = accessControlAt(cluster, server);
  const origins = originsOf(facts, subjects).map((origin) => ({ ...origin, last: moment.at }));
  const aclRows = acls
    .entriesAt(moment)
    .filter((acl) => isAclAbout(facts, subjects, origins, acl))
    .map((acl) => ({ weight: Number(acl.permission === 'DENY'), text: message`An ACL ${grantMessage(acl)}.` }));
  const quotaRows = quotas.entriesAt(moment).flatMap((quota) => {
    const origin = origins.find((each) => mayApplyTo(facts, each, quota));
    if (origin === undefined) return [];
    const isUserKnown = quotaClientOf(cluster, origin).user !== null;
    const isFirst = quotasFor(cluster, origin, quota.key)[0] === quota;
    const verdict = isFirst ? 'Of those seen, this one applies' : 'Another one takes precedence';
    const doubt = 'The login was not seen, so it is unknown which quota applies';
    return {
      weight: 2 + Number(isFirst),
      text: message`${sentence(message`${quotaMessage(quota)} is ${quotaValueMessage(quota)}`)} ${isUserKnown ? verdict : doubt}.`,
    };
  });
  const rows = [...quotaRows, ...aclRows].sort((one, other) => other.weight - one.weight);
  return table(facts, 'ACLs and quotas', rows, [{ heading: '', of: ({ text }) => text }], { weightOf: ({ weight }) => weight });
}
