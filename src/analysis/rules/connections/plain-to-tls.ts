import { message } from '../../../wording/message.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import { isProxyHeader, isTls } from '../../entities/connections/first-bytes.ts';
import type { Rule } from '../../findings/rule.ts';
import { clientsOf } from '../../inference/network/paths.ts';
import * as say from '../../names/say.ts';
import { useTlsAdvice } from '../../wording/connections/connection-advice.ts';
import { perServer } from '../../wording/connections/per-server.ts';

export const plainToTls: Rule = {
  code: 'plain-to-tls',
  docs: {
    title: 'Plaintext client on a TLS listener',
    what: 'A client sent plaintext to a TLS listener.',
    routineWhen: 'The client is a port scanner.',
    action:
      "Set the client's security.protocol to SSL or SASL_SSL. Use a plaintext listener only if records and passwords may travel " +
      'unencrypted.',
  },
  find(model) {
    const mismatches = tcpConnections(model).filter((each) => isTls(each.serverFirstBytes) && isPlaintext(each.clientFirstBytes));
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

/** `isTls` needs three bytes, and a short snapshot length may leave fewer. */
function isPlaintext(firstBytes: Uint8Array): boolean {
  return firstBytes.length >= 3 && !isTls(firstBytes) && !isProxyHeader(firstBytes);
}
