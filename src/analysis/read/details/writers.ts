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
import type { Handler } from '../handler.ts';
import { hasKeptRecords, isWritten, keyDigestOf } from './records.ts';

const SAMPLED_RECORDS_PER_BATCH = 16;

/** Reads when the chosen clients send their batches. */
export function writerDetails({ writers }: Details, choice: SubjectChoice, scope: Scope): Handler {
  const lastWrites = new WeakMap<ConnectionState, LastWrites>();
  return {
    closed: (_connection, _closing, connectionState) => void lastWrites.delete(connectionState),

    partitions: {
      produced(event, { connectionState }) {
        if (!choice.hasClient(event.request.client) || !scope.overlaps(event.request.sentAt)) return;
        const onConnection = getOrCreate(lastWrites, connectionState, () => new Map());
        writers.of(event)?.sent(event, onConnection);
      },
    },
  };
}

/** Samples the keys that producers write. A large request keeps its records only if the schedule of its connection takes it. */
export function keySamples({ writers }: Details, _choice: SubjectChoice, scope: Scope): Handler {
  const budget = new SampleBudget();
  const schedules = new WeakMap<KafkaConnection, Schedule>();
  return {
    readsRecords: (apiKey, connection) =>
      apiKey === PRODUCE && !budget.isUsedUp && getOrCreate(schedules, connection, () => new Schedule()).takes(),

    partitions: {
      produced(event, exchange) {
        const { records } = event.batches;
        if (budget.isUsedUp || records === 0 || !isWritten(event)) return;
        const writer = scope.overlaps(event.request.sentAt) ? writers.of(event) : null;
        if (writer === null) return;
        writer.keys ??= new KeySample();
        writer.keys.written(records);
        if (!hasKeptRecords(exchange) || !writer.keys.takesBatch()) return;
        const { context, request } = exchange.decoded;
        const [batch] = (request && context?.records(request, event.recordsEntry)?.batches()) ?? [];
        if (!batch?.holdsRecords) return;
        const digests: (string | null)[] = [];
        let bytes = event.batches.bytes;
        let index = 0;
        for (const { decoded: record } of batch.records()) {
          if (batch.codec !== 0) bytes = record.bytes.length;
          if (!isSampled(index++, SAMPLED_RECORDS_PER_BATCH / records)) continue;
          if (digests.push(keyDigestOf(record)) === SAMPLED_RECORDS_PER_BATCH) break;
        }
        writer.keys.add(digests, records);
        budget.spend(digests.length, bytes);
      },
    },
  };
}
