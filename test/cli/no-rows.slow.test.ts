import test from 'ava';
import { runInProcess } from '../helpers/run-cli.ts';

const TERMINAL = { columns: 200, rows: 40 };
const SAMPLE = 'captures/incident-max-message-bytes.pcap.gz';
const OLD_BROKER = 'captures/kafka0.11-kafka-node-v0.pcap';
const ENCRYPTED = 'captures/kafka4.1-tls1.3.pcap';

for (const [line, expected] of [
  [`summary --rows belowKafka4 ${SAMPLE}`, /^No rows of type belowKafka4\. They are requests in versions that Kafka 4 rejects\.\n/],
  [`summary --rows tls --topic invoices ${SAMPLE}`, /^Filter: --topic invoices\nNo rows of type tls match\. They are TLS connections/],
  [`summary --rows tls -f csv ${SAMPLE}`, /^kafka-dissect: No rows of type tls\./],
  [`timeline --rows aclChange ${SAMPLE}`, /^No rows of type aclChange\. They are ACLs that were created or deleted\.\n(?!No rows)/],
  [`describe topic zzz --rows lag ${SAMPLE}`, /Nothing matches topic zzz\.(?!.*No rows)/s],
  [
    `summary --rows belowKafka4 ${ENCRYPTED}`,
    /^Not decrypted: .*\sclients:[^.]*\.\nCan't tell if there are such rows: no Kafka request could be read\./,
  ],
  [`summary --rows belowKafka4 ${SAMPLE} ${ENCRYPTED}`, /\nNo rows of type belowKafka4 in what could be read\./],
  [
    `summary --rows belowKafka4 ${OLD_BROKER}`,
    /^Can't tell if there are such rows: clients sent DescribeConfigs v0, but their broker offers nothing newer\./,
  ],
] as const) {
  test(`on a terminal, ${line} says why it is empty`, async (t) => {
    const { stdout, stderr } = await runInProcess([...line.split(' '), '--no-color'], TERMINAL);
    t.regex(`${stdout}${stderr}`, expected);
  });
}

for (const format of ['ndjson', 'csv', 'table']) {
  test(`an empty --rows prints nothing into a pipe as ${format}`, async (t) => {
    const { stdout, stderr } = await runInProcess(['summary', '--rows', 'tls', '-f', format, SAMPLE]);
    t.is(`${stdout}`, '');
    t.notRegex(`${stderr}`, /No rows/);
  });
}
