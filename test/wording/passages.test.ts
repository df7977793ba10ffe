import test from 'ava';
import { KAFKA_COMMANDS } from '../../src/protocol/schema/kafka-commands.ts';
import { fillPlaceholders } from '../../src/wording/filled-commands.ts';
import { type Message, message, messageText, typed } from '../../src/wording/message.ts';
import { passagesOf, withoutMarksAtCommands } from '../../src/wording/passages.ts';

const GROUP = 'kafka-consumer-groups --bootstrap-server BROKER --describe --group a.b.';
const describeGroup = fillPlaceholders([KAFKA_COMMANDS.describeGroup], { group: 'a.b.' });

/** Commands are in brackets. */
function shown(advice: Message): string {
  return passagesOf(advice)
    .map(({ text, isCommand }) => (isCommand ? `[${messageText(text)}]` : messageText(text)))
    .join('|');
}

for (const [place, advice, inParts, onOneLine] of [
  ['between words', message`Run ${describeGroup} to see it.`, `Run|[${GROUP}]|to see it.`, `Run ${GROUP} to see it.`],
  ['at the end', message`Run ${describeGroup}.`, `Run|[${GROUP}]`, `Run ${GROUP}`],
  ['before a sentence', message`Run ${describeGroup}. Wait.`, `Run|[${GROUP}]|Wait.`, `Run ${GROUP} . Wait.`],
  [
    'in parentheses',
    message`Save them (${describeGroup}), and stop.`,
    `Save them:|[${GROUP}]|and stop.`,
    `Save them (${GROUP}), and stop.`,
  ],
  ['at the start', message`${describeGroup} shows it.`, `[${GROUP}]|shows it.`, `${GROUP} shows it.`],
] as const) {
  test(`a command ${place} is set apart without punctuation, but keeps a dot that is part of a name`, (t) => {
    const oneLine = withoutMarksAtCommands(advice);
    t.deepEqual([shown(advice), shown(oneLine), messageText(oneLine)], [inParts, inParts, onOneLine]);
  });
}

test('a quoted list is part of its command', (t) => {
  const settings = [{ key: 'log.cleanup.policy', value: 'compact,delete' }];
  const advice = message`Undo it (${fillPlaceholders([KAFKA_COMMANDS.setBrokerDefault], { settings })}).`;
  t.regex(shown(advice), /^Undo it:\|\[kafka-configs .* --add-config 'log\.cleanup\.policy=\[compact,delete\]'\]$/);
});

test('each command of a series gets a passage of its own', (t) => {
  const { listGroups, describeTopics } = KAFKA_COMMANDS;
  const advice = message`List them (${listGroups}; ${describeTopics}). Wait.`;
  t.is(
    shown(advice),
    'List them:|[kafka-groups --bootstrap-server BROKER --list]|[kafka-topics --bootstrap-server BROKER --describe]|Wait.',
  );
  t.is(messageText(withoutMarksAtCommands(advice)), messageText(advice));
});

test('a name from the capture that looks like a command is not set apart as one', (t) => {
  const advice = message`Stop client ${typed('client', GROUP)}.`;
  t.is(shown(advice), messageText(advice));
});
