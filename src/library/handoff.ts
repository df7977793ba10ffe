/** A queue from a producer that pushes items to a consumer that iterates. For backpressure, the producer can wait until it is empty. */
export class Handoff<Item> {
  #items: Item[] = [];
  #ended = false;
  #wakeConsumer: () => void = () => {};
  #wakeProducer: () => void = () => {};

  give(item: Item): void {
    this.#items.push(item);
    this.#wakeConsumer();
  }

  /** Resolves once the consumer has taken every item and asks for the next, or once {@link end} is called. */
  async drained(): Promise<void> {
    while (!this.#ended && this.#items.length > 0) {
      await new Promise<void>((resolve) => {
        this.#wakeProducer = resolve;
      });
    }
  }

  /** Ends the queue. Either side may call this, also more than once. */
  end(): void {
    this.#ended = true;
    this.#wakeConsumer();
    this.#wakeProducer();
  }

  /** Yields the items in order, until the queue has ended. Only one consumer may iterate. */
  async *items(): AsyncGenerator<Item, void, void> {
    for (;;) {
      // The loop also yields the items that are added while it is suspended.
      for (const item of this.#items) yield item;
      this.#items = [];
      if (this.#ended) return;
      this.#wakeProducer();
      await new Promise<void>((resolve) => {
        this.#wakeConsumer = resolve;
      });
    }
  }
}
