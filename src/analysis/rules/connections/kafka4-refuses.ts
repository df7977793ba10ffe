import { groupByFields, sumOf, unique } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { evidenceOfRequests } from '../../findings/evidence.ts';
import type { Rule } from '../../findings/rule.ts';
import { closings } from '../../inference/connections/closings.ts';
import { versionKey } from '../../model/requests/requests.ts';
import * as say from '../../names/say.ts';
import { clientIdOrCount } from '../../wording/connections/per-server.ts';

export const kafka4Refuses: Rule = {
  code: 'kafka4-refuses',
  docs: {
    title: 'API version removed in Kafka 4',
    what: 'A client uses request versions that Kafka 4 removed (KIP-896).',
    routineWhen: 'No upgrade of the brokers is planned.',
    action: 'Upgrade the client before the brokers.',
  },
  *find(model) {
    // The versions that a broker already refuses belong to version-refused.
    const refusals = closings(model).filter(({ why }) => why === 'old-version');
    const refusedKeys = new Set(refusals.map(({ request, apiVersion }) => versionKey(request, apiVersion)));
    const oldVersionUses = [...model.requests.belowKafka4].filter(([key]) => !refusedKeys.has(key)).map(([, use]) => use);

    for (const group of groupByFields(oldVersionUses, ({ request }) => request.client.id)) {
      const [{ request }] = group;
      const clients = unique(group, (each) => each.request.client);
      const versions = say.list(group.map((each) => message`${say.api(each.request.apiKey)} version ${each.apiVersion}`));
      const count = sumOf(group, ({ requests }) => requests);

      yield {
        title: message`${clientIdOrCount([request.client])} uses request versions that Kafka 4 refuses`,
        text: [
          message`${say.clients(clients)} sent ${say.pluralize(count, 'request')} with ${versions}`,
          message`brokers of Kafka 4 refuse such requests`,
        ],
        about: { clients },
        count,
        first: request.sentAt,
        last: null,
        clientId: request.client.id,
        evidence: evidenceOfRequests(request),
      };
    }
  },
};
