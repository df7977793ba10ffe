import test from 'ava';
import { runCli } from '../helpers/run-cli.ts';

const SAMPLE = 'captures/incident-max-message-bytes.pcap.gz';

for (const [line, expected] of [
  ['summary -f table --topic invoice', /^Nothing matches --topic invoice\.\nSimilar names: "invoices"\.\n/],
  ['describe -f table --topic zzz', /^Nothing matches --topic zzz\.\nThe capture has other names: "invoices", "orders"\.\n/],
  ['summary --client-id biling', /: Nothing matches --client-id biling\.\n {2}Similar client ids: "billing"\./],
  ['summary -f table --client-id kafka-ui --error', /^Nothing matches --client-id kafka-ui --error any\.\n/],
  ['summary -f table --redact --topic invoice', /^Nothing matches --topic TOPIC\.\n(?!Similar)/],
  ['traffic -f table --server 192.0.2.1', /^Nothing matches --server 192.0.2.1\.\nThe capture has other servers: "127.0.10.1:9092", /],
  ['traffic -f table --since 14:00', /^Nothing matches --since 14:00\.\nThe capture covers 2026-12-25 00:19:47 to 00:20:17 UTC/],
  ['timeline -f table --key max.mesage.bytes', /Similar config keys: "max.message.bytes"/],
  ['traffic -f table --topic orders-0', /\n"orders-0" is probably partition 0 of topic "orders": give only the topic's name\.\n/],
  ['describe orders-12', /"orders-12" is probably partition 12 of topic "orders"/],
  ['describe billing-0', /Similar names: "billing"/],
  ['--key order-4711', /not records\..*\n {2}kafka-dissect --rows record --show-records CAPTURE \| grep order-4711\n/],
  ['summary -f table --key a;b', /\| grep KEY\n/],
  ['timeline -f table --key segment.ms', /^Nothing matches --key segment\.ms\.\n(?!.*--rows record)/s],
  ['diff --left @+6s --right @+18s --topic invoice', /Similar names: "invoices"/],
  ['report --topic invoice', /Nothing matches --topic invoice\. Similar names/],
  ['traffic -f table --since 00:20:00 --until +20s', /^Filter: --since 00:20:00 --until \+20s\n2026-12-25 00:20:00 to 00:20:07 UTC/],
  ['summary -f table --topic invoices', /^Filter: --topic invoices\n2026/],
  ['summary -f table --topic orders', /^Filter: --topic orders \(leaves out 1 problem\)\n/],
  ['--error', /No DescribeConfigs matches --error any\.\n {2}Other APIs do: 30 Produce\. Try:\n.* --api all -f line --error any /],
  ['--api Fetch --client-id billing', /No Fetch matches --client-id billing\.\n {2}Other APIs do: 60 Produce/],
  ['--client-id biling', /No exchange matches --client-id biling\.\n {2}Similar client ids: "billing"/],
  ['--since 14:00', /The capture covers 2026-12-25 00:19:47 to 00:20:17 UTC/],
  ['--until 00:10', /The capture begins at 2026-12-25 00:19:47 UTC/],
] as const) {
  test(`${line} says what it covers`, async (t) => {
    const { stdout, stderr } = await runCli([...line.split(' '), SAMPLE]);
    t.regex(stdout + stderr, expected);
  });
}

const ENCRYPTED = 'captures/kafka4.1-tls1.3.pcap';
/** Has only DescribeConfigs and the requests that precede it. */
const PLAINTEXT = 'captures/kafka2.8-franz-v4.pcap';

for (const line of [
  '--api Produce',
  '--topic zzz',
  'summary -f table --topic zzz',
  'summary --rows rebalance',
  'trace -f table --api Produce',
  'traffic -f table',
  'traffic -f csv',
  'timeline -f table --key zzz',
  'diff -f table --left topic:zzz --right topic:yyy',
  'show 99',
  'describe zzz',
  'describe topic zzz -f table',
]) {
  test(`the empty result of ${line} begins with the connections that were not decrypted`, async (t) => {
    const { stdout, stderr } = await runCli([...line.split(' '), ENCRYPTED, PLAINTEXT]);
    t.regex(
      stdout.trim() || stderr,
      /^(.*can.t be decoded.*\n)?(kafka-dissect: (error: )?|(Filter: .*\n)?Cannot tell from this capture\n +)?Not decrypted: 2 TLS connections\. If keys were being logged/,
    );
  });
}
