import { pluralize } from '../../base/text/quantities.ts';
import type { StructValue } from '../../protocol/decode/values.ts';
import { INDENT, labelledLines, textLines, type View } from './view.ts';

/** The characters shown of a key, value or header, unless `--full` is given. */
const SHOWN_LENGTH = 1000;
const LABEL_COLUMNS = 11;

/** One record, from its JSON members (`recordValue`): its offset, timestamp, key, value and headers. */
export function recordLines(record: StructValue, view: View): string[] {
  const line = (label: string, text: string) =>
    labelledLines(' '.repeat(INDENT) + label.padEnd(LABEL_COLUMNS), text, view.theme.name, view);
  const { offset, timestamp, headers = [] } = record;
  const time = new Date(Number(timestamp));
  return [
    ...textLines(`Record at offset ${offset}`, view.theme.heading, view, 0),
    ...(time.getTime() >= 0 ? line('timestamp', time.toISOString()) : []),
    ...line('key', contentText(record, 'key', view)),
    ...line('value', contentText(record, 'value', view)),
    ...(headers as StructValue[]).flatMap((each) =>
      line('header', `${contentText(each, 'key', view)} = ${contentText(each, 'value', view)}`),
    ),
  ];
}

/** Text is printed as it is, and other bytes in hex. */
function contentText(struct: StructValue, member: string, { full }: View): string {
  const content = struct[member];
  if (typeof content !== 'string') return 'null';
  if (struct[`${member}Redacted`]) return content;
  const bytes = Buffer.from(content, struct[`${member}Encoding`] === 'base64' ? 'base64' : 'utf8');
  const isText = struct[`${member}Encoding`] === undefined && !/[^\P{Cc}\t\r\n]/u.test(content);
  const text = isText ? content : bytes.toString('hex').replace(/..(?!$)/g, '$& ');
  const shown = full || text.length <= SHOWN_LENGTH ? text : `${text.slice(0, SHOWN_LENGTH)}…`;
  return `${shown} (${pluralize(bytes.length, 'byte')}${isText ? '' : ', in hex'})`.trimStart();
}
