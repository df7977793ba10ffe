// A producer or consumer for the cluster recordings. It prints a line for every event until it receives SIGTERM. SIGUSR2 makes the producer
// send one record that the consumer cannot parse.
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import kafkajs from 'kafkajs';

const { role, brokers, host: localAddress, id, topic, every } = JSON.parse(process.argv[2]);
const kafka = new kafkajs.Kafka({
  clientId: id,
  brokers: brokers.split(','),
  logLevel: kafkajs.logLevel.NOTHING,
  socketFactory: ({ host, port, onConnect }) => connect({ host, port, localAddress }, onConnect),
});
const client = role === 'kafkajs-producer' ? kafka.producer() : kafka.consumer({ groupId: id });
process.on('SIGTERM', () => client.disconnect().finally(() => process.exit()));
await client.connect();

async function send(message) {
  try {
    const [{ partition }] = await client.send({ topic, messages: [message] });
    console.log(`produced to partition ${partition}`);
  } catch (error) {
    console.log(`error: ${error.message}`);
  }
}

function eachMessage({ partition, message }) {
  try {
    JSON.parse(message.value);
    console.log(`consumed from partition ${partition}`);
  } catch (error) {
    console.log(`error: no JSON at offset ${message.offset} of partition ${partition}`);
    // kafkajs retries on an Error, but stops on a SyntaxError.
    throw new Error('unreadable record', { cause: error });
  }
}

if (role === 'kafkajs-producer') {
  process.on('SIGUSR2', () => send({ value: '<xml/>' }));
  for (let n = 0; ; n++) {
    await send({ key: `tenant-${n}`, value: '{"status":"ok"}' });
    await setTimeout(every);
  }
}
client.on(client.events.GROUP_JOIN, () => console.log('joined'));
await client.subscribe({ topic, fromBeginning: true });
await client.run({ eachMessage });
