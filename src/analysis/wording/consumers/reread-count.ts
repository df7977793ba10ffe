import { type Message, message } from '../../../wording/message.ts';
import type { RereadCount } from '../../inference/consumers/reread-records.ts';
import * as say from '../../names/say.ts';

/** `about 30 records were fetched again`. `subject` begins with the number. */
export function fetchedAgainText({ records, minRecords, isIncomplete }: RereadCount, subject: Message): Message {
  const text = message`${subject} ${say.be(records, 'past')} fetched again`;
  if (minRecords < records) return message`about ${text}`;
  return isIncomplete ? message`at least ${text}` : text;
}
