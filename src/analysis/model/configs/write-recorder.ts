import { type ConfigWrite, MAX_SEARCHED_ITEMS } from '../../../configs/messages/facts.ts';
import { DELETE_TOPICS } from '../../../protocol/schema/api-keys.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { appended, CHANGE_POOL, type ConfigMemory } from './config-memory.ts';
import { type ConfigResources, closeDescriptions } from './config-resources.ts';
import { bytesOfWrite, textOfWrite } from './config-sizes.ts';
import { COPY_TESTS, mergeIfCopy } from './write-copies.ts';
import type { WrittenValues } from './written-values.ts';

/** Stores the requests that alter configs, or that create or delete a topic. */
export class WriteRecorder {
  readonly allExceptDeletions = new Set<ConfigWrite>();
  readonly #resources: ConfigResources;
  readonly #memory: ConfigMemory;
  readonly #brokers: Brokers;
  readonly #written: WrittenValues;

  constructor(resources: ConfigResources, memory: ConfigMemory, brokers: Brokers, written: WrittenValues) {
    this.#resources = resources;
    this.#memory = memory;
    this.#brokers = brokers;
    this.#written = written;
  }

  /**
   * Records a write, even a rejected one. A capture may have copies of a write: a broker forwards it to the controller in an Envelope, or
   * it is captured at two points. Copies are merged into the original, whichever of them is recorded first.
   */
  record(write: ConfigWrite): void {
    const resource = this.#resources.ensureForNewFact(write.resource, CHANGE_POOL);
    if (resource === null) return;

    // The configs may change now, so later DescribeConfigs results must not be merged into earlier ones.
    closeDescriptions(resource);

    const isDeletion = write.apiKey === DELETE_TOPICS;
    const storedWrites = isDeletion ? resource.deletions : resource.writes;
    if (this.#mergeCopies(write, storedWrites) === 'copy') return;

    const hasRoom = this.#memory.reserve(CHANGE_POOL, bytesOfWrite(write), textOfWrite(write));
    if (!hasRoom) return;

    this.#written.add(resource, write);
    if (isDeletion) {
      resource.deletions = appended(resource.deletions, write);
    } else {
      resource.writes = appended(resource.writes, write);
      this.allExceptDeletions.add(write);
    }
  }

  /** Merges a new write into its stored original, or its stored copies into it. Returns which of the two the new write is. */
  #mergeCopies(write: ConfigWrite, storedWrites: ConfigWrite[]): 'copy' | 'original' {
    // Each test recognises one kind of copy, and the most certain test comes first.
    for (const copyTest of COPY_TESTS) {
      for (const stored of storedWrites.slice(-MAX_SEARCHED_ITEMS)) {
        const isMergedIntoStored = mergeIfCopy(stored, write, copyTest, this.#brokers);
        if (isMergedIntoStored) return 'copy';

        const isMergedIntoNew = mergeIfCopy(write, stored, copyTest, this.#brokers);
        if (isMergedIntoNew) this.#remove(stored, storedWrites);
      }
    }
    return 'original';
  }

  #remove(write: ConfigWrite, storedWrites: ConfigWrite[]): void {
    storedWrites.splice(storedWrites.lastIndexOf(write), 1);
    this.allExceptDeletions.delete(write);
    // Negative amounts release the memory.
    this.#memory.reserve(CHANGE_POOL, -bytesOfWrite(write), -textOfWrite(write));
  }
}
