import { FilterError } from '../errors.ts';
import type { PacketPosition } from '../pipeline/capture/packet.ts';
import { TOPIC } from '../protocol/schema/enums.ts';
import { Filter } from './filter.ts';

/** The members of a `CarriedPartition` that are tested. */
interface PartitionFacts {
  readonly name: string | null;
  readonly id: string | null;
  readonly errorCode: number;
  readonly at: PacketPosition;
  readonly start: PacketPosition | null;
}

/** A filter as it applies to record rows: first to the exchanges, and then to each of their partitions. */
export class RecordFilter {
  /** The filter for whole exchanges. It ignores `--since`, because a Fetch that was sent before that time may get its records after it. */
  readonly exchanges: Filter | null;
  readonly #filter: Filter;

  /** Throws a {@link FilterError} for the options that select configs. */
  constructor(filter: Filter) {
    if (filter.choosesConfigs) {
      throw new FilterError('--key and --non-default select configs. To find a record by its key, add --show-records and use grep or jq');
    }
    this.#filter = filter;
    this.exchanges = filter.options.since === undefined ? filter : Filter.of({ ...filter.options, since: undefined });
  }

  /** Whether a partition of a message passes the time window, `--error` and the topic options. */
  readonly isChosen = ({ name, id, errorCode, at, start }: PartitionFacts): boolean => {
    const { window, error, topics } = this.#filter;
    if (window?.has(at, start) === false || error?.(errorCode) === false) return false;
    return topics === null || !this.#filter.asksFor(TOPIC) || topics.has(name, id);
  };
}
