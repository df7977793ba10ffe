import * as messages from './messages.ts';
import { PRODUCER_CLIENT_ID } from './producer.ts';
import { addressOf, type Simulation } from './simulation.ts';

const ADMIN_HOST = 8;
/** The default of `transaction.max.timeout.ms`. */
const MAX_TIMEOUT_SECONDS = 900;

/** What an operator does on reading certain words. Names and numbers come from the advice, and not from the story. */
type Remedy = readonly [words: RegExp, apply: (simulation: Simulation, ...values: string[]) => void];

const remedies: readonly Remedy[] = [
  [
    / describe-producers --topic orders --partition 0/,
    (simulation) => runTool(simulation, messages.describeProducers(simulation.world.log)),
  ],
  [/ find-hanging --topic orders/, findHanging],
  [/ abort --topic orders --partition 0 --start-offset (\d+)/, abort],
  [/restart it with the same transactional\.id/, restartWithOldId],
  [new RegExp(`"${PRODUCER_CLIENT_ID}".* raise its transaction\\.timeout\\.ms`), raiseTimeout],
  [new RegExp(`log of client "${PRODUCER_CLIENT_ID}"`), repairApplication],
  [/keep client "\w+" on ([\d.]+),.* stop the fenced ones/, keepInstance],
];

/** Returns whether the advice had anything that the operator could do. */
export function followAdvice(simulation: Simulation, advice: string): boolean {
  const applicable = remedies.filter(([words]) => words.test(advice));
  for (const [words, apply] of applicable) apply(simulation, ...(words.exec(advice)?.slice(1) ?? []));
  return applicable.length > 0;
}

function runTool({ world: { network } }: Simulation, ...exchanges: Parameters<typeof network.send>[1][]): void {
  const connection = network.connect(ADMIN_HOST, 'adminclient-1');
  for (const exchange of [messages.metadata(), ...exchanges]) network.send(connection, exchange);
  network.close(connection);
}

/** The requests of `TransactionsCommand.FindHangingTransactionsCommand`. */
function findHanging(simulation: Simulation): void {
  const { log, coordinator } = simulation.world;
  const producerIds = log.openTransactions().map(({ producerId }) => producerId);
  const states = [...coordinator.states.values()].filter(({ producerId }) => producerIds.includes(producerId));
  runTool(simulation, messages.describeProducers(log), messages.listTransactions(states), messages.describeTransactions(states));
}

/** Aborting a transaction that its coordinator may still commit would break its atomicity. */
function abort(simulation: Simulation, startOffset = ''): void {
  const { log, coordinator } = simulation.world;
  const transaction = log.openTransactions().find(({ offset }) => offset === Number(startOffset));
  if (transaction === undefined) return;

  const isOngoing = coordinator.states
    .values()
    .some(({ producerId, state }) => producerId === transaction.producerId && state === 'Ongoing');
  if (isOngoing) throw new Error('the advice aborts a transaction that is not hanging');

  runTool(simulation, messages.describeProducers(log), messages.abortMarker(transaction));
  log.writeMarker(transaction, false);
}

function restartWithOldId({ producers: [producer, successor], world }: Simulation): void {
  const latest = successor ?? producer;
  latest.deployment.transactionalId = producer.deployment.transactionalId;
  latest.restart();
  // That job has nothing more to write.
  if (world.story.plot === 'leaves a hanging transaction') latest.stop();
}

function raiseTimeout({ producers: [producer] }: Simulation): void {
  producer.deployment.timeoutSeconds = MAX_TIMEOUT_SECONDS;
  producer.restart();
}

/** The producer's log has the exception after which it aborts. */
function repairApplication({ producers: [producer] }: Simulation): void {
  producer.deployment.abortShare = 0;
  producer.restart();
}

function keepInstance({ producers }: Simulation, address = ''): void {
  for (const producer of producers) if (addressOf(producer.deployment.host) !== address) producer.stop();
}
