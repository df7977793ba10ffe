import { type Message, message } from '../../../wording/message.ts';
import * as say from '../../names/say.ts';

/** The records in some error responses. Several responses may be about the same records, so their sum is an upper bound. */
export function recordsMessage(records: number, responses: number): Message {
  const counted = say.pluralize(records, 'record');
  return records === 1 || responses === 1 ? counted : message`up to ${counted} (some may be retries of the same record)`;
}
