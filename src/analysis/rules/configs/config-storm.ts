import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { hasSeveralClusters } from '../../entities/brokers/brokers.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import type { ConfigClient } from '../../model/configs/config-client.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** Hosts that share a client id and ask about once each are starting up, as in a deployment. They are not polling. */
const MIN_REQUESTS_PER_HOST = 2;
/** If the average rate over the whole capture is at least this high, the title names that rate instead of the busiest minute's. */
const HIGH_REQUESTS_PER_MINUTE = 100;

export const configStorm: Rule = {
  code: 'config-storm',
  docs: {
    title: 'Frequent DescribeConfigs requests',
    what:
      'Clients with one client id sent at least 100 DescribeConfigs requests within a minute, and asked for all configs of at least ' +
      '90 % of the resources in their requests. Many hosts that ask only once each are not reported.',
    routineWhen: 'The cluster is small enough not to notice.',
    action: "Lengthen the tool's refresh interval, or have it ask for fewer keys.",
  },
  *find(model) {
    for (const [clientId, usage] of model.requests.configClients) {
      const isPolling = usage.requests >= MIN_REQUESTS_PER_HOST * usage.addresses.size;
      if (usage.isStorm && isPolling) yield findingOf(model, clientId, usage);
    }
  },
};

/** `usage` counts the DescribeConfigs requests of all hosts with this client id. */
function findingOf(model: Model, clientId: string | null, usage: ConfigClient): Finding {
  const hosts = [...usage.addresses];
  const clients = hosts.map((host) => ({ id: clientId, host }));
  const isPrincipalAmbiguous = hosts.length > 1 && usage.principals.length > 1;

  const peakPerMinute = usage.busiest.most ?? 0;
  const peakRate = message`${say.number(peakPerMinute)} times within a minute`;
  const averageRate = highAverageRate(model, usage.requests);
  const sent = message`${say.clients(clients)} sent ${say.pluralize(usage.requests, 'DescribeConfigs request')}${hosts.length > 1 ? ' in total' : ''}`;

  return {
    title: message`${say.clients(clients)} asked for all configs ${averageRate ?? peakRate}`,
    text: [
      peakPerMinute < usage.requests
        ? message`${sent}, up to ${say.number(peakPerMinute)} within a minute`
        : message`${sent} within a minute`,
      averageRate && message`that is ${averageRate} on average`,
      allKeysSentence(usage),
    ],
    // The servers show which cluster the finding belongs to.
    about: hasSeveralClusters(model) ? { clients, servers: usage.servers } : { clients },
    count: usage.requests,
    first: usage.first,
    last: usage.last,
    ...(hosts.length === 1 && { client: hosts[0] as string }),
    clientId,
    principal: isPrincipalAmbiguous ? null : (usage.principals[0] ?? null),
    evidence: { view: 'lines', apis: [DESCRIBE_CONFIGS], clients },
  };
}

/** `120 times a minute`; null if the average is low, or the capture is shorter than a minute. */
function highAverageRate({ capture }: Model, requestCount: number): Message | null {
  const minutes = elapsed(capture.start, capture.end) / 60_000;
  const perMinute = Math.round(requestCount / minutes);
  return minutes >= 1 && perMinute >= HIGH_REQUESTS_PER_MINUTE ? message`${say.number(perMinute)} times a minute` : null;
}

function allKeysSentence(counts: ConfigClient): Message {
  const wereSomeKeysNamed = counts.allKeys < counts.resources;
  if (wereSomeKeysNamed) {
    const percent = Math.floor((100 * counts.allKeys) / counts.resources);
    return message`for ${percent} % of the resources, the requests asked for all configs instead of naming keys`;
  }

  const wereSomeUndecodable = counts.decoded < counts.requests;
  return message`every request ${wereSomeUndecodable ? 'that could be decoded ' : ''}asked for all configs instead of naming keys`;
}
