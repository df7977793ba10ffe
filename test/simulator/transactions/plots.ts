import type { Deployment, Producer } from './producer.ts';
import type { Plot } from './story.ts';
import type { World } from './world.ts';

const SECOND_HOST = 1;

interface PlotContext {
  readonly world: World;
  deploy(deployment: Deployment): void;
}

/** What happens at a story's `plotAt`. */
export const plots: Readonly<Record<Plot, (producer: Producer, simulation: PlotContext) => void>> = {
  commits() {},
  'commits at checkpoints'() {},
  'aborts a few'({ deployment }) {
    deployment.abortShare = 1 / 15;
  },
  'is replaced once'({ deployment }, simulation) {
    simulation.deploy({ ...deployment, host: SECOND_HOST });
    deployment.restartsAfterError = false;
  },
  'aborts nearly all'({ deployment }, { world }) {
    // A processor that commits now and then gets past its input, and is then stuck at the next record.
    deployment.abortShare = world.story.isProcessor ? 1 : world.dice.pick([1, 0.97]);
  },
  'outlasts its timeout'({ deployment }, { world }) {
    // The coordinator looks for timeouts only every 10 s.
    deployment.transactionSeconds = deployment.timeoutSeconds + world.dice.between(11, 20);
  },
  hangs(producer) {
    producer.isHung = true;
  },
  crashes(producer) {
    producer.stop();
  },
  'leaves a hanging transaction'(producer) {
    producer.writeLate();
    // Its next marker in this partition would end the transaction, so it is a job that is now done.
    producer.stop();
  },
  'is replaced under another id'(producer, simulation) {
    producer.stop();
    simulation.deploy({ ...producer.deployment, host: SECOND_HOST, transactionalId: 'pay-2' });
  },
  'is started twice'({ deployment }, simulation) {
    simulation.deploy({ ...deployment, host: SECOND_HOST });
  },
};

/** The producer's `transaction.timeout.ms`. An open transaction blocks its consumers for long only with a high one. */
export function timeoutSecondsOf(plot: Plot): number {
  return plot === 'outlasts its timeout' || plot === 'leaves a hanging transaction' ? 10 : 900;
}
