import { message } from '../../../printed/message.ts';
import { apiKeysOf, DESCRIBE_CONFIGS } from '../../../schema/api-keys.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { Failure } from '../../model/errors.ts';
import { unknownTopicErrors } from './shared/blame.ts';
import { hintOf } from './shared/hints.ts';
import { describeErrors, reasonMessage, reportableErrorsOf } from './shared/triage.ts';

/** A refusal of these is the mistake of the tool that sent it, not a state of the cluster that many clients meet. */
const ofOneClient = apiKeysOf('DescribeConfigs', 'AlterConfigs', 'IncrementalAlterConfigs', 'CreateTopics');

export const requestRefused: Rule = {
  code: 'request-refused',
  docs: {
    what: "A broker refused requests. The finding has the broker's error message, which clients often don't log.",
    routineWhen: 'It is one mistyped name, or a retry succeeded.',
    action: 'Run explain with the name of the error.',
  },
  causedBy: ['clients-fenced', 'group-unsettled', 'change-broke-requests', 'broker-stopped', 'broker-unresponsive', 'address-shared'],
  *find(cluster) {
    const hint = (failure: Failure) => hintOf(cluster, failure, failure.last);
    const identity = (failure: Failure) => {
      const { origin, code, details } = failure;
      // A missing topic fails every API that its clients use.
      if (unknownTopicErrors.has(code) && !ofOneClient.has(origin.apiKey)) return [hint(failure)];
      return [origin.apiKey, code, details.message ?? hint(failure), ofOneClient.has(origin.apiKey) && origin.client.id];
    };
    for (const group of reportableErrorsOf(cluster, 'request', identity)) {
      const [{ failure }] = group;
      const { origin, resource, details } = failure;
      const { apis, clients, errors, resources, often, ending, members } = describeErrors(cluster, group);
      const where = resource
        ? message` for ${resources}`
        : details.group === null
          ? ''
          : message` in group ${say.listed(group.map((each) => say.groupName(each.failure.details.group ?? '')))}`;
      // A broker's message about configs is specific; that about a coordinator only repeats the error.
      const reason = reasonMessage(failure, details.message !== null && origin.apiKey === DESCRIBE_CONFIGS ? null : hint(failure));
      yield {
        ...members,
        message: message`${apis} of ${clients} failed ${often}${where}: ${errors}, ${reason}${ending}`,
        ...(origin.apiKey === DESCRIBE_CONFIGS && { client: origin.client.host }),
        ...(resource && aboutResource({ ...resource, name: cluster.topics.name(resource.name) })),
      };
    }
  },
};
