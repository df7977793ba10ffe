import { grouped, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { versionKey } from '../../model/requests.ts';
import { closings } from './shared/closings.ts';

export const kafka4Refuses: Rule = {
  code: 'kafka4-refuses',
  docs: {
    what: 'A client uses versions of requests that Kafka 4 removed (KIP-896).',
    routineWhen: 'No upgrade of the brokers is planned.',
    action: 'Upgrade the client before the brokers.',
  },
  *find(cluster) {
    const refusedNow = new Set(
      closings(cluster)
        .filter(({ why }) => why === 'old-version')
        .map(({ origin, apiVersion }) => versionKey(origin, apiVersion)),
    );
    const served = [...cluster.requests.belowKafka4].flatMap(([key, old]) => (refusedNow.has(key) ? [] : old));
    for (const group of grouped(served, ({ origin }) => origin.client.id)) {
      const [{ origin }] = group;
      const versions = say.listed(group.map((each) => message`${say.api(each.origin.apiKey)} version ${each.apiVersion}`));
      yield {
        message: message`${say.clientId(origin.client.id)} uses ${versions}, which brokers of Kafka 4 refuse`,
        count: sumOf(group, ({ requests }) => requests),
        first: origin.first,
        last: null,
        clientId: origin.client.id,
        see: see.request(origin),
      };
    }
  },
};
