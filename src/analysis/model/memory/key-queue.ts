/** A first-in, first-out queue that can also delete any key. */
export class KeyQueue<Key> extends Set<Key> {
  /** A Set's iterator also visits keys that are added later. It is kept, because a new one would walk over all deleted keys again. */
  #oldest: Iterator<Key> | null = null;

  /** Removes and returns the oldest key. There must be one. */
  shift(): Key {
    this.#oldest ??= this.keys();
    const key: Key = this.#oldest.next().value;
    this.delete(key);
    return key;
  }

  /** Moves the oldest key to the back of the queue, and returns it. */
  rotate(): Key {
    const key = this.shift();
    this.add(key);
    return key;
  }
}
