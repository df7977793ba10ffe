import { errorNames } from '../schema/error-codes.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { auxAt, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

const isFailure = (code: number) => code !== 0;

/** The first entry with an error code for which `isMeant` holds, among those from `from` to `until`; {@link NO_ENTRY} where none has one. */
export function firstError(message: Decoded, isMeant: (code: number) => boolean = isFailure, from = 0, until = message.tapeLength): number {
  if (isMeant === isFailure && !message.hasErrorCode) return NO_ENTRY;
  for (let index = from; index < until; ) {
    const { holdsErrors, names } = nodeAt(message, index);
    if (names === errorNames && isMeant(auxAt(message, index))) return index;
    index = holdsErrors ? index + ENTRY_WORDS : nextAt(message, index);
  }
  return NO_ENTRY;
}
