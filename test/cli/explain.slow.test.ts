import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';

test('explain accepts an API by name in any case or by key, and defaults to its newest version', async (t) => {
  const outputs = await Promise.all(
    [['DescribeConfigs'], ['describeconfigs'], ['32'], ['DescribeConfigs', '--api-version', '4']].map(explain),
  );
  for (const { code, stdout, stderr } of outputs) {
    t.is(code, 0, stderr);
    t.is(stdout, outputs[0]?.stdout ?? '');
  }
  const [page = ''] = outputs.map(({ stdout }) => stdout);
  t.true(page.startsWith('DescribeConfigs\n'));
  for (const headline of ['Request v4, request header v2, 24 bytes', 'Response v4, response header v1, 35 bytes'])
    t.true(page.includes(headline));
});

test('explain --request and --response print only that side', async (t) => {
  const [request, response] = await Promise.all([explain(['DescribeConfigs', '--request']), explain(['DescribeConfigs', '--response'])]);
  t.deepEqual([request.stdout.includes('DescribeConfigsRequest v4'), request.stdout.includes('DescribeConfigsResponse v4')], [true, false]);
  t.deepEqual(
    [response.stdout.includes('DescribeConfigsRequest v4'), response.stdout.includes('DescribeConfigsResponse v4')],
    [false, true],
  );
});

test('explain also covers other APIs than DescribeConfigs', async (t) => {
  const { code, stdout } = await explain(['Fetch', '--api-version', '12']);
  t.is(code, 0);
  t.regex(stdout, /FetchRequest v12/);
});

for (const [name, expected] of [
  ['group-unsettled', /^group-unsettled: Rebalance loop or removed members \(a finding of summary\)\n/],
  ['frames-skipped', /^frames-skipped: a diagnostic \(warning\)\n.*already open/s],
  ['NotEnoughReplicasException', /^NOT_ENOUGH_REPLICAS: Kafka error 19\n.*The ISR was smaller/s],
  ['config-overridden', /Keep the overrides of internal topics\. Kafka, Connect, Streams and Schema Registry/],
  ['records-duplicated', /will not start with retries=0, or with max.in.flight.requests.per.connection above 5/],
  ['rebalance-slow', /Static members, and Kafka Streams .* session timeout/],
  ['window-limited', /replica.socket.receive.buffer.bytes/],
  ['error:29', /\n {2}READ on TOPIC: Fetch, .*\n {2}CLUSTER_ACTION on CLUSTER: Fetch \(follower\)/],
  ['UNSUPPORTED_VERSION', /Only in particular APIs.*ApiVersions: .*KIP-511/s],
] as const)
  test(`explain ${name} says what it means, when it is routine and what to do`, async (t) => {
    const { stdout } = await explain([name]);
    t.regex(stdout, /\nWhat it means\n {2}.+\n\n(Possible causes\n( {2}.+\n)+\n)?When it is routine\n {2}.+\n\nWhat to do\n {2}.+\n/);
    t.regex(stdout, expected);
  });

for (const [name, expected] of [
  ['retention.ms', /^retention.ms: a topic config\n.*604800000 \(7 days\).*at least -1.*log.retention.ms, log.retention.minutes, log/s],
  ['log.retention.hours', /only with a restart.*Overridden by +a topic's retention.ms/s],
  ['message.max.bytes', /1048588.*up to Kafka 2.4: 1000012.*without a restart, for one broker or all/s],
  ['max.request.size', /a client config \(Java producers\).*no broker can show/s],
  [
    'compression.type',
    /a topic config\n {2}The codec in which the broker.*a broker config\n {2}The default for.*a client config.*the producer compresses/s,
  ],
  ['zookeeper.connect', /removed after 3.9/],
  ['share.isolation.level', /a group config.*read_committed, read_uncommitted\n.*since Kafka 4.1,/s],
  [
    'consumer.session.timeout.ms',
    /at least the broker's group.consumer.min.session.timeout.ms, by default 45000.*at most .*60000.*on +the broker's group.consumer.session/s,
  ],
  ['streams.num.standby.replicas', /at least 0\n +at most the broker's group.streams.max.standby.replicas, by default 2\n/],
  ['group.share.record.lock.duration.ms', /Overridden by +a group's share.record.lock.duration.ms/],
  ['min.insync.replicas', /for one broker or all; with eligible leader replicas .* only for all/],
  ['ssl.client.auth', /Changes +in server.properties, with a restart of the broker; .* existing listeners ignore it/],
  ['advertised.listeners', /Changes +only with a restart of the broker\n +up to Kafka 3.9: with ZooKeeper without a restart/],
  ['listener.name.external.ssl.keystore.password', /for one listener\n {2}Opens the file.*Type +password.*each broker separately/s],
] as const)
  test(`explain ${name} prints the catalogue's facts`, async (t) => t.regex((await explain([name])).stdout, expected));

for (const [name, expected] of [
  [
    'retention.ms',
    /^.*\n {2}How long records are kept.*\n\n {2}Depends on +cleanup.policy, segment.ms, .*\n +the broker's log.retention.check/,
  ],
  [
    'log.retention.hours',
    /^.*\n {2}The default for topics that do not set retention.ms. How long .*\n\n {2}Depends on +the topic's cleanup/,
  ],
  ['group.consumer.max.session.timeout.ms', /^.*\n {2}Brokers refuse to set a group's consumer.session.timeout.ms higher than this/],
  ['linger.ms', /^.*Java producers.*\n {2}How long a batch that is not full waits/],
  ['acks', /^.*\n {2}When a write counts as done.*\n\n.*\n +the topic's min.insync.replicas/],
  ['max.poll.interval.ms', /^.*Java consumers.*\n {2}If the application takes longer/],
  ['client.id', /^.*Java producers, consumers, admin clients.*\n {2}A name that is sent/],
] as const)
  test(`explain ${name} says first what the key does`, async (t) => t.regex((await explain([name])).stdout, expected));

test('explain prints only facts for a key that has no description', async (t) => {
  t.regex((await explain(['metrics.num.samples'])).stdout, /^metrics.num.samples: a broker config\n {2}Type /);
});

const errors: readonly (readonly [string, readonly string[], RegExp])[] = [
  ['no name', [], /explain needs NAME behind it/],
  ['an unknown name', ['constructor'], /no API, error, finding, diagnostic or config is named constructor: try DescribeConfigs/],
  ['an unknown error number', ['error:999'], /is named error:999/],
  ['a misspelt code', ['tcp-gab'], /did you mean tcp-gap\?/],
  ['a misspelt key', ['retension.ms'], /did you mean retention.ms\?/],
  ["a vendor's key", ['confluent.placement.constraints'], /constraints\. A vendor.* may define it/],
  ['part of a name', ['rebalance'], /did you mean rebalance-slow, REBALANCE_IN_PROGRESS/],
  ['a side of a code', ['tcp-gap', '--request'], /tcp-gap is not an API: leave out --request/],
  ['an unknown version', ['DescribeConfigs', '--api-version', '5'], /no schema of DescribeConfigs version 5: versions 0 to 4 are known/],
  ['a version that is none', ['DescribeConfigs', '--api-version', 'new'], /--api-version takes a whole number from 0, not new/],
  ['two sides', ['DescribeConfigs', '--request', '--response'], /request.*response/],
  ['two names', ['Fetch', 'Produce'], /explain takes one name: leave out Produce/],
];

for (const [title, words, message] of errors) {
  test(`${title} is a usage error`, async (t) => {
    const { code, stdout, stderr } = await explain(words);
    t.is(code, 2, stderr);
    t.is(stdout, '');
    t.regex(stderr, message);
  });
}

function explain(words: readonly string[]) {
  return runCli(['explain', ...words]);
}

test('a number that is an API key and an error code begins by pointing to the error', async (t) => {
  t.regex((await runCli(['explain', '29'])).stdout, /^This is API key 29\. .*TOPIC_AUTHORIZATION_FAILED.*explain error:29\n\nDescribeAcls/);
  t.regex((await runCli(['explain', 'DescribeAcls'])).stdout, /^DescribeAcls/);
});
