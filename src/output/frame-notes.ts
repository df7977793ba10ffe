import { pluralizeRaw } from '../base/text/quantities.ts';
import { isWhole, matchesSizePrefix, type PastedFrame } from '../paste/pasted-frame.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import { encodingHint } from '../protocol/decode/encoding-hint.ts';
import { apiNames } from '../protocol/schema/api-keys.ts';
import { SIZE_PREFIX_BYTES } from '../protocol/schema/headers.ts';
import { encodingNotes, versionsText } from '../wording/encoding-notes.ts';
import { newerVersionText } from '../wording/reasons.ts';

/** `Metadata v12 request` */
export function frameTitle({ apiKey, apiVersion, side }: PastedFrame): string {
  return `${apiNames.get(apiKey)} v${apiVersion} ${side}`;
}

/** Empty unless the frame was decoded with the schema of an older version. */
export function newerVersionNote({ apiVersion, decoded }: PastedFrame): string {
  return decoded?.plan.isForNewerVersion ? newerVersionText(apiVersion, decoded.plan.version) : '';
}

/** Describes the problems of a frame given to `decode`, and the versions that fit it. Empty if there is nothing to report. */
export function frameNotes(frame: PastedFrame): string {
  const { decoded, size, bytes } = frame;
  const notes: string[] = [];

  if (frame.correlationId === null) notes.push('read as a body without its response header, so the correlation id is unknown');
  notes.push(...versionNotes(frame));
  if (size === null && !isWhole(frame)) notes.push('read as having no size prefix');
  if (frame.isShortened && decoded?.error?.code === 'truncated') notes.push('the paste ends in an ellipsis, so the frame is cut off');
  if (frame.withSizePrefix) notes.push(twoReadingsNote(frame.withSizePrefix));
  if (decoded === null) notes.push('no schema for this version');
  if (size !== null && !matchesSizePrefix(frame)) {
    notes.push(`the size prefix says ${size}, but is followed by ${pluralizeRaw(bytes.length - SIZE_PREFIX_BYTES, 'byte')}`);
  }

  if (decoded !== null) notes.push(...encodingNotes(decoded, encodingHint(decoded, frame.followingBytes)));

  return notes.join('; ');
}

function twoReadingsNote(withSizePrefix: Decoded): string {
  const notes = encodingNotes(withSizePrefix, encodingHint(withSizePrefix));
  return (
    'the paste has two readings. It is shown as having no size prefix, although its first 4 bytes equal the length of the rest. ' +
    `If they are the size prefix, the message is malformed: ${notes.join('; ')}`
  );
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
