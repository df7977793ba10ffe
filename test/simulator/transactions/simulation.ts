import { inOrderOfTime, type ScriptedConnection, timeAt } from '../../helpers/lab.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { Dice } from '../dice.ts';
import { type Connection, Network } from '../network.ts';
import { Consumer } from './consumer.ts';
import { Coordinator } from './coordinator.ts';
import { Log } from './log.ts';
import { plainProduce } from './messages.ts';
import { plots, timeoutSecondsOf } from './plots.ts';
import { type Deployment, Producer } from './producer.ts';
import type { Story } from './story.ts';
import type { World } from './world.ts';

const EPOCH_SECONDS = Date.parse(timeAt(0)) / 1000;
const OTHER_WRITER_HOST = 9;
const NO_PRODUCER = { producerId: -1, producerEpoch: -1 };
/** Longer than a healthy transaction of a story with a fault, and than the time between two failures of its producers. */
const SETTLED_SECONDS = 40;

/** Plays a story in steps of one second. Between two calls of {@link run}, an operator may change the producers. */
export class Simulation {
  readonly world: World;
  /** In the order of their deployment. */
  readonly producers: [Producer, ...Producer[]];
  readonly #consumer: Consumer;
  readonly #otherWriter: Connection;

  constructor(story: Story) {
    const log = new Log();
    // The story's own seed would repeat the numbers from which the story was drawn.
    const dice = new Dice(~story.seed);
    this.world = { story, dice, log, network: new Network(), coordinator: new Coordinator(log), lastFailureAt: null };
    this.#consumer = new Consumer(this.world);
    this.#otherWriter = this.world.network.connect(OTHER_WRITER_HOST, 'web');

    const settings = { timeoutSeconds: timeoutSecondsOf(story.plot), transactionSeconds: story.transactionSeconds };
    this.producers = [new Producer(this.world, { host: 0, transactionalId: 'pay', abortShare: 0, restartsAfterError: true, ...settings })];
    this.producers[0].restart();
  }

  /** The truth: no producer fails, and the consumer gets its transactions. After a job that is done, it can read to the log end. */
  get isHealthy(): boolean {
    const { network, log, lastFailureAt, story } = this.world;
    const isRecent = (time: number | null) => time !== null && network.now - time < SETTLED_SECONDS;
    if (story.plot === 'leaves a hanging transaction') return log.lastStableOffset === log.end;

    const abortsMost = this.producers.some(({ deployment }) => deployment.abortShare > 0.5);
    return isRecent(this.#consumer.lastTransactionAt) && !isRecent(lastFailureAt) && !abortsMost;
  }

  deploy(deployment: Deployment): void {
    const producer = new Producer(this.world, deployment);
    this.producers.push(producer);
    producer.restart();
  }

  run(seconds: number): void {
    const { network, coordinator, log, story } = this.world;
    for (let step = 0; step < seconds; step++) {
      network.advanceTo(network.now + 1);
      coordinator.tick(network.now);
      if (network.now === story.plotAt) plots[story.plot](this.producers[0], this);

      for (const producer of this.producers) producer.tick();
      if (story.hasOtherWriter) network.send(this.#otherWriter, plainProduce(log.append('record', NO_PRODUCER)));
      this.#consumer.tick();
    }
  }

  /** The packets so far of a client's host, or by default those of the broker. */
  capture(host: number | null = null): Uint8Array {
    const { network, story } = this.world;
    const connections = network.connections.filter((each) => each.script.length > 0 && (host === null || each.host === host));
    const packets = inOrderOfTime(connections.map(scriptedConnectionOf));
    return pcapFile(packets.filter(({ seconds = 0 }) => seconds - EPOCH_SECONDS >= story.capturedFrom));
  }
}

export const addressOf = (host: number) => `10.0.0.${20 + host}`;

function scriptedConnectionOf({ host, script, closedAt }: Connection, index: number): ScriptedConnection {
  const client = `${addressOf(host)}:${40_000 + index}`;
  return closedAt === null ? { client, script, closedBy: null } : { client, script, closedAt };
}
