import { getOrCreate } from '../../../base/collections.ts';
import { isSampled } from '../../../base/sampling.ts';
import type { KafkaConnection } from '../../../pipeline/kafka/exchange.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { Details } from '../../model/details/details.ts';
import { KeySample, SampleBudget, Schedule } from '../../model/details/key-sample.ts';
import type { LastWrites } from '../../model/details/writers.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import type { ConnectionState } from '../connection-state.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import type { ProducedPartition } from '../traffic/partitions.ts';
import { hasKeptRecords, isWritten, keyDigestOf } from './records.ts';

const SAMPLED_RECORDS_PER_BATCH = 16;

/** Reads when the chosen clients send their batches. */
export function writerDetails({ writers }: Details, choice: SubjectChoice, scope: Scope): Handler {
  const lastWrites = new WeakMap<ConnectionState, LastWrites>();
  return {
    closed(_connection, _closing, connectionState) {
      lastWrites.delete(connectionState);
    },

    partitions: {
      produced(event, { connectionState }) {
        if (!choice.hasClient(event.request.client) || !scope.isInWindow(event.request.sentAt)) return;
        const onConnection = getOrCreate(lastWrites, connectionState, () => new Map());
        writers.ensure(event)?.recordProduce(event, onConnection);
      },
    },
  };
}

/**
 * Samples the keys that producers write, in two stages. `readsRecords` picks ever fewer requests of a connection whose records the pipeline
 * must keep: of a large request, it normally keeps only the batch headers. `produced` then picks among each writer's kept batches.
 */
export function keySamples({ writers }: Details, _choice: SubjectChoice, scope: Scope): Handler {
  const budget = new SampleBudget();
  const schedules = new WeakMap<KafkaConnection, Schedule>();
  return {
    readsRecords(apiKey, connection) {
      if (apiKey !== PRODUCE || budget.isUsedUp) return false;
      const schedule = getOrCreate(schedules, connection, () => new Schedule());
      return schedule.offerItem();
    },

    partitions: {
      produced(event, exchange) {
        const { records } = event.batches;
        if (budget.isUsedUp || records === 0 || !isWritten(event)) return;
        if (!scope.isInWindow(event.request.sentAt)) return;

        const writer = writers.ensure(event);
        if (writer === null) return;
        writer.keys ??= new KeySample();
        writer.keys.countWritten(records);
        if (!hasKeptRecords(exchange)) return;

        const isSampledBatch = writer.keys.offerBatch();
        if (isSampledBatch) sampleFirstBatch(event, exchange, writer.keys, budget);
      },
    },
  };
}

/** Adds a few keys, spread over a partition's first batch, to the sample. */
function sampleFirstBatch(event: ProducedPartition, { decoded }: ReadExchange, sample: KeySample, budget: SampleBudget): void {
  if (decoded.request === null) return;
  const [batch] = decoded.context?.records(decoded.request, event.recordsEntry)?.batches() ?? [];
  if (!batch?.holdsRecords) return;

  const isCompressed = batch.codec !== 0;
  const sampledShare = SAMPLED_RECORDS_PER_BATCH / event.batches.records;
  const digests: (string | null)[] = [];
  let uncompressedBytes = event.batches.bytes;
  let index = 0;
  for (const { decoded: record } of batch.records()) {
    // All records of a compressed batch share one buffer, which holds the whole decompressed batch.
    if (isCompressed) uncompressedBytes = record.bytes.length;
    if (isSampled(index, sampledShare)) digests.push(keyDigestOf(record));
    if (digests.length === SAMPLED_RECORDS_PER_BATCH) break;
    index++;
  }

  sample.add(digests, event.batches.records);
  budget.spend(digests.length, uncompressedBytes);
}
