import type { Consumer } from './consumer.ts';
import type { Coordinator } from './coordinator.ts';
import type { Dice } from './dice.ts';
import type { Producer } from './producer.ts';
import type { EventKind } from './story.ts';

interface EventContext {
  readonly consumer: Consumer;
  readonly dice: Dice;
  readonly producer: Producer;
  readonly coordinator: Coordinator;
  /** Starts a new consumer on the same host. */
  startConsumer(): Consumer;
}

interface EventDefinition {
  /** What may happen to the same host next. */
  readonly next: readonly EventKind[];
  apply(context: EventContext): void;
}

/** The value to which `max.poll.records` is lowered. */
const FEWER_POLL_RECORDS = 20;

/** What may happen to a healthy member. An event that is listed twice is drawn twice as often. */
export const FAULTS: readonly EventKind[] = ['hangs', 'hangs', 'pauses', 'pauses', 'slows down', 'exits', 'is killed', 'restarts'];

export const events: Readonly<Record<EventKind, EventDefinition>> = {
  hangs: {
    next: ['recovers', 'restarts'],
    apply: ({ consumer }) => consumer.application.hang(),
  },
  'hangs at a record': {
    next: ['recovers', 'restarts'],
    apply: ({ consumer }) => consumer.application.hangAtNextRecord(),
  },
  pauses: {
    next: ['recovers', 'restarts'],
    apply({ consumer, dice }) {
      if (consumer.assignment.length > 0) consumer.application.pause(dice.pick(consumer.assignment));
    },
  },
  recovers: {
    next: FAULTS,
    apply: ({ consumer }) => consumer.application.recover(),
  },
  'slows down': {
    next: ['speeds up', 'speeds up', 'hangs'],
    apply: ({ consumer, dice }) => consumer.application.limitSpeed(dice.pick([0.3, 0.5])),
  },
  'speeds up': {
    next: FAULTS,
    apply: ({ consumer, dice }) => consumer.application.limitSpeed(dice.pick([1.6, 2])),
  },
  'gets a burst': {
    next: ['restarts with smaller polls'],
    apply: ({ producer }) => producer.writeBurst(),
  },
  'commits old offsets': {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.application.mixUpCommits(),
  },
  exits: {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.close(),
  },
  'is killed': {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.kill(),
  },
  freezes: {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.vanish(),
  },
  restarts: {
    next: FAULTS,
    apply({ consumer, startConsumer }) {
      consumer.close();
      startConsumer();
    },
  },
  'restarts with smaller polls': {
    next: FAULTS,
    apply({ consumer, startConsumer }) {
      consumer.application.discardRecords();
      consumer.close();
      startConsumer().application.maxPollRecords = FEWER_POLL_RECORDS;
    },
  },
  'restarts after a reset': {
    next: FAULTS,
    apply({ coordinator, startConsumer }) {
      coordinator.resetOffsets();
      startConsumer();
    },
  },
};
