import test from 'ava';
import { findingsIn } from '../scene.ts';

/** The one problem in each recording of Kafka 4.3.0: its code, its number of connections or clients, and its text. */
const problems: Readonly<Record<string, RegExp>> = {
  'advertised-address-drops-packets': /^server-silent 2: .* Probably the advertised address is unreachable from host 10.62.5.21\.$/,
  'server-without-metadata': /^not-a-broker 1: (?!.*controller).* whose ApiVersions response does not list Metadata/,
  'bootstrap-from-a-controller': /^not-a-broker 1: .* KRaft controller .* Probably the client has that address in its bootstrap.servers\.$/,
  'bootstrap-from-a-web-server': /^not-a-broker 1: .* replied in HTTP.* Probably the client has that address in its bootstrap.servers\.$/,
  'client-without-sasl':
    /^login-wanted 1: Client "billing-api" .*\. The listener requires a SASL login, and .* Client "meter-gateway", which logged in as .* succeeded/,
  'haproxy-sends-proxy-header': /^proxy-header 5: Host 10.62.0.5 .* Probably the listener does not expect this header/,
  'sasl-session-expires': /^login-ran-out 2: .* the client had not re-authenticated\.$/,
  'sasl-session-expires-old-client': /^closed-unanswered 3: .* open for 6.3 s or more.* Probably the SASL sessions had expired/,
};

const findingsOf = (name: string) => findingsIn(`test/data/findings/${name}.pcap.gz`);

for (const [name, expected] of Object.entries(problems)) {
  test(`the recording ${name} has one problem`, async (t) => {
    const found = (await findingsOf(name)).filter(({ severity }) => severity === 'problem');
    t.is(found.length, 1);
    t.regex(found.map(({ code, count, text }) => `${code} ${count}: ${text}`).join(), expected);
  });
}

test('the connections that a proxy closes in turn are a symptom of its rejected PROXY header', async (t) => {
  const [header, closed] = await findingsOf('haproxy-sends-proxy-header');
  t.like(closed, { code: 'closed-unanswered', causedBy: header?.id });
});

test('a client that reaches another cluster from start to start probably has both in its bootstrap.servers', async (t) => {
  const [finding] = await findingsOf('two-clusters-in-bootstrap');
  t.regex(
    finding?.text ?? '',
    /wrote to topic "readings" in more than one of them\. Probably the client's bootstrap.servers has addresses/,
  );
});
