// Sends one record of each size, and prints for each whether the broker accepted it.
import kafkajs from 'kafkajs';

const { bootstrap, topic, sizes, acks = -1 } = JSON.parse(process.argv[2]);
const producer = new kafkajs.Kafka({ clientId: 'uploads', brokers: [bootstrap], logLevel: kafkajs.logLevel.NOTHING }).producer();

await producer.connect();
for (const size of sizes) {
  try {
    await producer.send({ topic, acks, messages: [{ value: Buffer.alloc(size), timestamp: String(Date.now()) }] });
    console.log('result: accepted');
  } catch (error) {
    console.log(`result: ${error.type}`);
  }
}
await producer.disconnect();
