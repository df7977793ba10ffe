import type { Consumer } from './consumer.ts';
import type { Dice } from './dice.ts';
import type { EventKind } from './story.ts';

interface EventContext {
  readonly consumer: Consumer;
  readonly dice: Dice;
  /** Starts a new consumer on the same host. */
  startConsumer(): void;
}

interface EventDefinition {
  /** What may happen to the same host next. */
  readonly next: readonly EventKind[];
  apply(context: EventContext): void;
}

/** What may happen to a healthy member. An event that is listed twice is drawn twice as often. */
export const FAULTS: readonly EventKind[] = ['hangs', 'hangs', 'pauses', 'pauses', 'slows down', 'exits', 'is killed', 'restarts'];

export const events: Readonly<Record<EventKind, EventDefinition>> = {
  hangs: {
    next: ['recovers', 'restarts'],
    apply: ({ consumer }) => consumer.application.hang(),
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
  exits: {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.close(),
  },
  'is killed': {
    next: ['restarts'],
    apply: ({ consumer }) => consumer.kill(),
  },
  restarts: {
    next: FAULTS,
    apply({ consumer, startConsumer }) {
      consumer.close();
      startConsumer();
    },
  },
};
