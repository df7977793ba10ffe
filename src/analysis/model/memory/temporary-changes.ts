/** Changes to the model that last for one query. They bypass the limits of the stores, because an eviction could not be undone. */
export class TemporaryChanges {
  readonly #undoSteps: (() => void)[] = [];

  set<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
    // A BoundedMap overrides both methods to apply its limits.
    const { set, delete: remove } = Map.prototype;
    const previous = map.get(key);
    this.#undoSteps.push(() => (previous === undefined ? remove.call(map, key) : set.call(map, key, previous)));
    set.call(map, key, value);
  }

  /** The value of a key, which `create` makes if there is none. */
  ensure<Key, Value>(map: Map<Key, Value>, key: Key, create: (key: Key) => Value): Value {
    if (!map.has(key)) this.set(map, key, create(key));
    return map.get(key) as Value;
  }

  /** Appends to a BoundedList, whose own keys are never negative. */
  push<Item>(list: Map<number, Item>, item: Item): void {
    this.set(list, -1 - list.size, item);
  }

  /** Lets the caller assign to the public fields of an object: {@link undo} restores their present values. */
  saveFields(object: object): void {
    const fields = { ...object };
    this.#undoSteps.push(() => Object.assign(object, fields));
  }

  undo(): void {
    for (const step of this.#undoSteps.splice(0).reverse()) step();
  }
}
