import { indexed } from '../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../printed/message.ts';
import { codeName, resourceTypes } from '../../../schema/enums.ts';
import { aboutResource, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { changeMessage } from '../configs/shared/config-changes.ts';
import { type CausingChange, culprits, cureOf, doubtAbout } from './shared/blame.ts';
import { operationMessage, resourceOfAction } from './shared/operations.ts';
import { describeErrors, reportableErrors } from './shared/triage.ts';

export const changeBrokeRequests: Rule = {
  code: 'change-broke-requests',
  docs: {
    what: 'Somebody changed a config, an ACL, a quota or a password, or deleted a topic, and requests then failed with the error that Kafka gives for that change.',
    routineWhen: 'The change was meant to stop those clients.',
    action: 'Ask why the change was made: it may have revoked a leaked password, or protect data. Then undo it, or adapt the clients.',
  },
  causedBy: ['topic-replaced'],
  *find(cluster) {
    for (const [causingChange, group] of indexed(reportableErrors(cluster), ({ failure }) => culprits(cluster).get(failure))) {
      if (causingChange === undefined) continue;
      const { change, origin, at } = causingChange;
      const { effect, ending, members } = describeErrors(cluster, group);
      const cure = cureOf(
        causingChange,
        group.map(({ failure }) => failure),
      );
      const isConfig = 'resource' in change;
      const resource = isConfig
        ? { typeName: codeName(resourceTypes, change.resource.type), name: change.resource.name }
        : resourceOfAction(change);
      const did = isConfig ? changeMessage(change) : message`${who(causingChange)} ${operationMessage(change)}`;
      const doubts = group.map(({ failure }) => doubtAbout(cluster, causingChange, failure));
      const doubt = doubts.includes(null) ? null : doubts[0];
      yield {
        message: message`${did}; ${effect}${cure ? message`, until ${who(cure)} ${undid(cure)}` : ending}${doubt ? message` (a likely link, not proven: ${doubt})` : ''}`,
        count: members.count,
        first: at,
        last: members.last,
        ...(origin && sentBy(origin)),
        ...aboutResource(resource),
        see: isConfig
          ? ['timeline', ...see.byResource(resource.typeName, resource.name), ...see.byKey(change.key)]
          : see.request(change.origin),
        harm: !isConfig && change.kind === 'topic-deleted' ? { kind: 'records-lost', count: 1 } : members.harm,
        explainedBy: [change],
        subjects: [causingChange, change, ...members.subjects],
      };
    }
  },
};

function who({ origin }: CausingChange): Message {
  return origin === null ? plain('somebody') : say.sender(origin);
}

function undid({ change }: CausingChange) {
  if ('resource' in change) return change.op === 'DELETE' ? 'removed it' : change.isUndo ? 'changed it back' : 'changed it again';
  if (change.kind === 'quota') return change.value === null ? 'removed it' : 'raised it';
  return change.kind === 'acl-deleted' ? 'deleted it' : 'created it again';
}
