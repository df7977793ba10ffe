import { message } from '../../../wording/message.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import type { Rule } from '../../findings/rule.ts';
import { clientsOf } from '../../inference/network/paths.ts';
import * as say from '../../names/say.ts';
import { useTlsAdvice } from '../../wording/connections/connection-advice.ts';
import { perServer } from '../../wording/connections/per-server.ts';

export const plainToTls: Rule = {
  code: 'plain-to-tls',
  docs: {
    title: 'Plaintext client on a TLS listener',
    what: 'A Kafka client sent plaintext to a TLS listener. Other protocols, such as the HTTP of a probe or a scanner, are not reported.',
    routineWhen: 'The client is a scanner that speaks the Kafka protocol.',
    action:
      "Set the client's security.protocol to SSL or SASL_SSL. Use a plaintext listener only if records and passwords may travel " +
      'unencrypted.',
  },
  find(model) {
    const mismatches = tcpConnections(model).filter((each) => isTls(each.serverFirstBytes) && mayBeKafkaRequest(each.clientFirstBytes));
    return perServer(model, mismatches, ({ clients, briefHosts, connections }, group) => ({
      title: message`${briefHosts} sent plaintext to the TLS listener ${say.server(group[0].server)}`,
      text: [
        message`${clients} sent plaintext to ${say.server(group[0].server)} on ${connections}, and the listener replied in TLS`,
        message`the client needs security.protocol=SSL or SASL_SSL`,
      ],
      action: useTlsAdvice(model, clientsOf(model, group)),
    }));
  },
};

/** A first request begins with its size, which is below 16 MiB. A short snapshot length may leave too few bytes to check more. */
function mayBeKafkaRequest(firstBytes: Uint8Array): boolean {
  return firstBytes[0] === 0;
}
