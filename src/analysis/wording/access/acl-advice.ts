import { groupByFields, isNonEmpty, type NonEmpty, onlyOne, unique } from '../../../base/collections.ts';
import { ANONYMOUS } from '../../../pipeline/kafka/exchange.ts';
import { addAclCommand, listAclsCommand, removeAclCommand } from '../../../protocol/schema/acl-commands.ts';
import { type Acl, ANY_PRINCIPAL, WILDCARD } from '../../../protocol/schema/acls.ts';
import type { KafkaCommand } from '../../../protocol/schema/kafka-commands.ts';
import { type CommandValues, fillPlaceholders } from '../../../wording/filled-commands.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import { type AclChangeStep, type AclStep, aclSteps, hostToAllow, isOnlyFor } from '../../inference/access/acl-repairs.ts';
import type { NeededRight } from '../../inference/access/needed-rights.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';
import { aclMessage, choiceSentence, granteeOf, neededAclMessage, resourceOf } from './needed-acls.ts';

// The advice for clients that Kafka's ACLs refuse at the end of the capture: a sentence for each kind of step, with its commands.

/** A tool that was refused a thousand topics needs an ACL with a prefix, and not a thousand commands. */
const MAX_ADVISED_RIGHTS = 6;
/** Clients on several hosts need the same commands, unless an ACL names a host. */
const MAX_EXAMINED_HOSTS = 4;
const MAX_NAMED_ACLS = 2;

/** `isAfterChange`: the advice follows a sentence that asks why an ACL was changed. */
export function aclAdvice(model: Model, allRights: NonEmpty<NeededRight>, isAfterChange: boolean): Message | null {
  const rightsPerAcl = groupByFields(allRights, ({ principal, typeName, name, operation }) => [principal, typeName, name, operation]);
  const rights = rightsPerAcl.slice(0, MAX_ADVISED_RIGHTS).flatMap((rightsPerHost) => rightsPerHost.slice(0, MAX_EXAMINED_HOSTS));
  const steps = rights.flatMap((right) => aclSteps(model, right));

  const removals = steps.filter(isChangeOfKind('remove-deny'));
  const restorations = steps.filter(isChangeOfKind('restore-allow'));
  const wideDenies = steps.filter(isChangeOfKind('narrow-deny'));
  const grants = rightsOf(steps, 'add-allow', 'add-allow-again');

  const condition = message`if ${granteeOf(allRights)} should ${isAfterChange ? 'still ' : ''}have this access`;
  const [firstChange, ...otherChanges] = [
    removals.length > 0 && message`remove the DENY${affectsOthersClause(removals)} (${commands(removals.map(removal))})`,
    restorations.length > 0 &&
      message`create the ACL again${affectsOthersClause(restorations)} (${commands(restorations.map(restoration))})`,
    wideDenies.length > 0 &&
      message`replace the DENY with a narrower one, since removing it would also admit other users or expose other resources`,
    ...grantInstructions(model, grants),
  ].filter((instruction) => instruction !== false);

  const hasOldDeny = !isAfterChange && removals.length + wideDenies.length > 0;
  const hasOtherHosts = rightsPerAcl.some(
    ([right, ...others]) => others.length >= MAX_EXAMINED_HOSTS && grants.includes(right) && hostToAllow(model, right) !== WILDCARD,
  );
  const otherCount = rightsPerAcl.length - MAX_ADVISED_RIGHTS;
  return joinSentences(
    hasOldDeny && message`ask who set the DENY, and why`,
    firstChange && message`${condition}, ${firstChange}`,
    ...otherChanges.map((instruction) => message`also ${instruction}`),
    hasOtherHosts && message`do the same for the other hosts`,
    ...choiceSentences(model, steps),
    grants.some(({ principal, name }) => principal === null && name !== null) &&
      message`the capture lacks the login, so put the client's user in place of NAME`,
    ...checkSentences(steps),
    otherCount > 0 && message`this leaves out ${say.pluralize(otherCount, 'more ACL')}; one with a prefix can cover many names`,
  );
}

function isChangeOfKind(kind: AclChangeStep['kind']) {
  return (step: AclStep): step is AclChangeStep => step.kind === kind;
}

function rightsOf(steps: readonly AclStep[], ...kinds: readonly AclStep['kind'][]): NeededRight[] {
  const matchingSteps = steps.filter(({ kind }) => kinds.includes(kind));
  return unique(matchingSteps, ({ right }) => right);
}

function affectsOthersClause(steps: readonly AclChangeStep[]): Message {
  return steps.every(({ acl, right }) => isOnlyFor(acl, right)) ? [] : message`, which affects other users or resources too`;
}

function grantInstructions(model: Model, rights: readonly NeededRight[]): (Message | false)[] {
  const names = (some: readonly NeededRight[]) => say.list(some.map(neededAclMessage), MAX_NAMED_ACLS);
  const anonymous = rights.filter(({ principal }) => principal === ANONYMOUS);
  const ofWildcard = rights.filter(({ principal }) => principal === ANY_PRINCIPAL);
  const ofUsers = rights.filter(hasOwnUser);
  const named = ofUsers.filter(({ name }) => name !== null);
  const unnamed = ofUsers.filter(({ name }) => name === null);

  return [
    named.length > 0 && message`grant ${names(named)} (${commands(named.map((right) => grant(model, right)))})`,
    unnamed.length > 0 && message`grant ${names(unnamed)} with kafka-acls; the capture does not show the name`,
    anonymous.length > 0 &&
      message`configure a login as a user with ${names(anonymous)}. An ACL for User:ANONYMOUS would admit everybody who can connect without a login`,
    ofWildcard.length > 0 && message`log in as another user with ${names(ofWildcard)}. An ACL for User:* would admit every user`,
  ];
}

function hasOwnUser({ principal }: NeededRight): boolean {
  return principal !== ANONYMOUS && principal !== ANY_PRINCIPAL;
}

/** What a client of unknown purpose needs if it also consumes or produces. Only a change beyond another `--operation` gets a command. */
function choiceSentences(model: Model, steps: readonly AclStep[]): (Message | null)[] {
  const changedRights = rightsOf(steps, 'remove-deny', 'restore-allow', 'add-allow', 'add-allow-again');
  const rights = changedRights.filter(({ possibleOperations }) => possibleOperations.length > 0);
  const grants = rightsOf(steps, 'add-allow', 'add-allow-again');
  const removedAcls = steps.filter(isChangeOfKind('remove-deny')).map(({ acl }) => acl);

  const furtherSteps = rights.flatMap((right) => {
    const operation = onlyOne(right.possibleOperations);
    return operation === null ? [] : aclSteps(model, { ...right, operation }).map((step) => ({ step, isGranted: grants.includes(right) }));
  });
  const furtherCommands = furtherSteps.flatMap(({ step, isGranted }) => {
    if (step.kind === 'remove-deny') return removedAcls.includes(step.acl) ? [] : [removal(step)];
    const needsAllow = step.kind === 'add-allow' || step.kind === 'add-allow-again';
    return needsAllow && !isGranted && hasOwnUser(step.right) ? [grant(model, step.right)] : [];
  });

  const hasChoice = furtherCommands.length > 0 || rights.some((right) => grants.includes(right));
  if (!hasChoice) return [];
  return [
    choiceSentence(rights, aclMessage),
    furtherCommands.length > 0 ? message`only in that case, also run this (${commands(furtherCommands)})` : null,
  ];
}

/** What to look up where the captured ACLs don't explain the refusals, or don't suffice to repair them. */
function checkSentences(steps: readonly AclStep[]): Message[] {
  const sentence = (kind: AclStep['kind'], words: (resources: Message, list: Message) => Message) => {
    const rights = rightsOf(steps, kind);
    if (!isNonEmpty(rights)) return [];
    return [words(say.list(rights.map(resourceOf), MAX_NAMED_ACLS), commands(rights.map(listing)))];
  };
  const readLog = literal("look in the broker's authorizer log for the principal and the address that it sees");

  return [
    ...sentence('narrow-deny', (_, list) => message`an ALLOW alone will not help. List the ACLs first (${list})`),
    ...sentence(
      'find-user',
      (_, list) =>
        message`find out which user the client logs in as. If the DENY is for that user, ask who set it and why before you change any ACL (${list})`,
    ),
    ...sentence(
      'add-allow-again',
      (resources, list) => message`the client could use ${resources} earlier, so first look for a new DENY or a deleted ACL (${list})`,
    ),
    ...sentence(
      'retry',
      (resources, list) =>
        message`the ACLs of ${resources} have changed, so make the client try again. If it is still refused, look for a DENY or a missing ALLOW (${list})`,
    ),
    ...sentence(
      'find-deny-after-change',
      (resources, list) =>
        message`the change of the ACLs did not help, so look for a DENY on ${resources} (${list}). If there is none, ${readLog}`,
    ),
    ...sentence(
      'find-deny',
      (resources, list) => message`the ALLOW exists already, so look for a DENY on ${resources} (${list}). If there is none, ${readLog}`,
    ),
    ...sentence(
      'read-log',
      (_, list) => message`the listed ACLs allow this, so ${readLog}, and compare them with the current ACLs (${list})`,
    ),
    ...sentence('check-release', () => message`if the brokers are older than Kafka 4.4, allow the client's address instead of a range`),
  ];
}

/** Without duplicates. */
function commands(lines: readonly Message[]): Message {
  const distinctLines = new Map(lines.map((line) => [messageText(line), line]));
  return say.joined('; ', ...distinctLines.values());
}

function grant(model: Model, right: NeededRight): Message {
  const host = hostToAllow(model, right);
  const command = addAclCommand({ permission: 'ALLOW', operation: right.operation, host, isPrefixed: false }, right.typeName);
  return fillPlaceholders([command], { ...valuesOfRight(right), host });
}

function listing(right: NeededRight): Message {
  return fillPlaceholders([listAclsCommand(right.typeName)], valuesOfRight(right));
}

function removal({ acl, right }: AclChangeStep): Message {
  return filledWithAcl(removeAclCommand(acl, right.typeName), acl);
}

function restoration({ acl, right }: AclChangeStep): Message {
  return filledWithAcl(addAclCommand(acl, right.typeName), acl);
}

function filledWithAcl(command: KafkaCommand, { name, principal, host }: Acl): Message {
  return fillPlaceholders([command], { topic: name, group: name, transactionalId: name, principal, host });
}

/** A command has a placeholder only for the type of its resource. A topic's name is left out if it is only inferred from its id. */
function valuesOfRight({ name, principal, failures: [{ topic }] }: NeededRight): CommandValues {
  return { topic: topic?.name === name ? topic.certainName : name, group: name, transactionalId: name, principal };
}
