import { connectionFrom, ordersMetadata, unanswered } from '../../../helpers/cluster-lab.ts';
import { testAdvice } from '../advice-cases.ts';
import { alert, attempt, clientHello, closedAfter, read } from './connection-lab.ts';

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;
const place = (name: string) => `test/data/answers/places/${name}.pcap.gz`;
const serverAlert = (code: number) => [closedAfter(clientHello, alert('server', code))];

const nameWithWrongPort = [
  connectionFrom(
    'app',
    [1, 2, 3, 4, 5, 6].map((at) => ordersMetadata(at, { host: 'kafka.example' })),
    { server: '10.0.0.1:19092' },
  ),
  connectionFrom('', [], { syn: 'refused', closedAt: 2 }),
];
const offlinePartition = connectionFrom('app', [ordersMetadata(0, { leaderId: -1, isrNodes: [3], replicaNodes: [2, 3] }), read(9)]);
const idleSarama = [connectionFrom('sarama', [read(1), unanswered(read(700))], { closedBy: 'server' })];

// biome-ignore format: a table
testAdvice([
  ['advertised-unreachable', 'keeps an address that others may use', place('compose-container-is-sent-to-localhost'), /^Point client "billing" at another listener.* restart/],
  ['advertised-unreachable', 'names a listener that works', /another client of the host/, /other listener, 10.0.0.1:9093/],
  ['advertised-unreachable', 'names both ports', place('compose-published-port-differs'), /port 9092 .* 19092/, /resolve/],
  ['advertised-unreachable', 'blames the port if the name led to the right host', nameWithWrongPort, /port 9092 .* 19092/, /resolve/],
  ['advertised-unreachable', 'mentions DNS if that failed', place('compose-name-does-not-resolve'), /resolve on host 192.168.1.23/],
  ['connection-refused', 'has the start order if a partition is offline', [offlinePartition, attempt('10.0.0.2:9092', 'refused')], /majority of the controllers.*LastKnownElr.* start broker 2/],
  ['connection-refused', 'waits for a starting broker', /was starting/, /wait/, /advertised/],
  ['connection-refused', 'starts no broker that accepts others', /accepts other connections/, /firewall/, /start/i],
  ['connection-refused', 'questions an address that Metadata lacks', /unlike a database/, /10.0.0.5:9092 .* bootstrap\.servers/],
  ['server-silent', 'looks for a network policy', place('k8s-policy-drops-behind-a-sidecar'), /network policy .* 10.96.40.7:9092/],
  ['server-silent', 'offers another listener if no advertised address responds', recording('advertised-address-drops-packets'), /firewalls.* another listener/],
  ['server-silent', 'names the DNS cache of a JVM', place('k8s-broker-returns-with-a-new-address-on-the-node'), /networkaddress\.cache\.ttl/],
  ['closed-unanswered', 'tries TLS first', /^at the first request$/, /^Turn on TLS/],
  ['closed-unanswered', 'leaves out TLS after a late close', /long after the first/, /proxy/, /TLS/],
  ['closed-unanswered', "replaces ZooKeeper's port", /ZooKeeper/, /9092/, /TLS/],
  ['closed-unanswered', 'announces the restart for a larger limit', /too large is no/, /smaller requests.* socket\.request\.max\.bytes.* restart/],
  ['closed-unanswered', 'names no idle setting that the library lacks', idleSarama, /raise the idle timeout/, /max\.idle|keepalive/],
  ['closed-after-handshake', 'mentions the intermediate certificates', recording('client-chain-without-keys'), /add the intermediate certificates/],
  ['closed-after-handshake', 'checks the credentials', recording('password-at-client'), /password/, /certificate/],
  ['login-wanted', "keeps the listener's protocol, and warns", recording('plain-client-on-a-sasl-listener'), /SASL_PLAINTEXT.* unencrypted/, /SASL_SSL/],
  ['login-ran-out', 'states the cost of longer sessions', recording('sasl-session-expires'), /restarts.* revoked .* token/],
  ['tls-to-plain', 'warns against turning TLS off', /unlike a web server/, /port of a TLS listener.* only if .* unencrypted/],
  ['tls-to-plain', 'keeps TLS if the server may be a proxy', /another server name/, /route/, /turn off/i],
  ['tls-refused', 'for handshake_failure', serverAlert(40), /cipher suite/],
  ['tls-refused', 'for certificate_revoked', serverAlert(44), /why the client's certificate was revoked/],
  ['tls-refused', 'for certificate_expired', serverAlert(45), /Renew the client's/],
  ['tls-refused', 'for unknown_ca', serverAlert(48), /^If you trust .* server's trust store/],
  ['tls-refused', 'for protocol_version', serverAlert(70), /TLS 1\.2 or 1\.3/],
  ['tls-refused', 'for internal_error', serverAlert(80), /server's log/],
  ['tls-refused', 'for unrecognized_name', serverAlert(112), /host name/],
  ['tls-refused', 'for certificate_required', serverAlert(116), /client a valid certificate/],
  ['tls-refused', 'for an encrypted alert', /encrypted alert/, /server's certificate .* -verify_hostname HOST.* -verify_ip/],
  ['version-refused', 'upgrades an old client', /Kafka 4 removed/, /^Upgrade/],
  ['version-refused', 'does not upgrade a client that is too new', /does not offer/, /broker's Kafka version/, /upgrade/i],
  ['not-a-broker', 'corrects an advertised address', /at an advertised address/, /advertised\.listeners.* restart/],
  ['not-a-broker', 'says which broker to restart', /at an advertised address/, /the broker that advertises it.* restart that broker/],
  ['not-a-broker', 'corrects the client', /a controller/, /bootstrap/, /advertised/],
  ['proxy-header', 'keeps a header that the server expects', /no probable cause/, /reach its broker/, /turn off/],
  ['response-too-large', 'names the limit and the size', recording('answer-too-large-for-client'), /receive\.message\.max\.bytes in client "log-shipper" above 40,1\d\d/],
]);
