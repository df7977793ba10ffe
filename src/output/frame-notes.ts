import { pluralizeRaw } from '../base/text/quantities.ts';
import { isWhole, matchesSizePrefix, mayHaveSizePrefix, type PastedFrame } from '../paste/pasted-frame.ts';
import { encodingHint } from '../protocol/decode/encoding-hint.ts';
import { apiNames } from '../protocol/schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../protocol/schema/headers.ts';
import { encodingNotes, versionsText } from '../wording/encoding-notes.ts';

const TWO_READINGS_NOTE =
  'there are two readings: it is shown as having no size prefix, but its first 4 bytes are also the length of the rest. ' +
  'If they are a size prefix, the message is malformed, and may lack a field';

/** `Metadata v12 request` */
export function frameTitle({ apiKey, apiVersion, side }: PastedFrame): string {
  return `${apiNames.get(apiKey)} v${apiVersion} ${side}`;
}

/** Describes the problems of a frame given to `decode`, and the versions that fit it. Empty if there is nothing to report. */
export function frameNotes(frame: PastedFrame): string {
  const { decoded, size, bytes } = frame;
  const hint = decoded && encodingHint(decoded, frame.followingBytes);
  const notes: string[] = [];

  if (frame.correlationId === null) notes.push('read as a body without its response header, so the correlation id is unknown');
  notes.push(...versionNotes(frame));
  if (size === null && !isWhole(frame)) notes.push('read as having no size prefix');
  if (isWhole(frame) && mayHaveSizePrefix(frame)) notes.push(TWO_READINGS_NOTE);
  if (decoded === null) notes.push('no schema for this version');
  if (size !== null && !matchesSizePrefix(frame) && hint?.kind !== 'size-too-large') {
    notes.push(`the size prefix says ${size}, but is followed by ${pluralizeRaw(bytes.length - SIZE_PREFIX_BYTES, 'byte')}`);
  }

  if (decoded !== null) notes.push(...encodingNotes(decoded, hint));

  return notes.join('; ');
}

function versionNotes(frame: PastedFrame): string[] {
  const { fittingVersions, closestVersions = [] } = frame;
  if (!fittingVersions) return [];

  const isUnambiguous = fittingVersions.length === 1;
  const verdict = isWhole(frame)
    ? `it fits ${isUnambiguous ? 'only ' : ''}${versionsText(fittingVersions)}`
    : `no version fits, and the values are most plausible in ${versionsText(closestVersions)}`;
  return isUnambiguous ? [verdict] : [verdict, '--api-version chooses another'];
}
