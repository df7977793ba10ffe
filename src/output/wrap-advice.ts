import { type Message, messageText } from '../wording/message.ts';
import { hasCommand, passagesOf } from '../wording/passages.ts';
import { withValuesAtOptions } from './shell.ts';
import { wrapCommand, wrapText } from './wrap.ts';

/** Like `wrapText`, but each command of Kafka's tools gets lines of its own, unless `columns` is infinite. `textOf` may replace names. */
export function wrapAdvice(advice: Message, columns: number, textOf: (words: Message) => string = messageText): string[] {
  if (!Number.isFinite(columns) || !hasCommand(advice)) return wrapText(textOf(advice), columns);

  return passagesOf(advice).flatMap(({ text, isCommand }) =>
    isCommand ? wrapCommand(withValuesAtOptions(textOf(text)), columns) : wrapText(textOf(text), columns),
  );
}
