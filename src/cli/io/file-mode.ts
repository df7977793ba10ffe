import type { BigIntStats } from 'node:fs';

/** The members of a file's or folder's status that say who may use it. */
export type FileAccess = Pick<BigIntStats, 'mode' | 'gid' | 'isFile' | 'isDirectory'>;

const OWNER = 0o700;
const GROUP_SHIFT = 3;
const PERMISSIONS = 0o777;
const MAY_ENTER = 0o111;
/** Before the umask is applied, as for `fopen`. */
export const NEW_FILE_MODE = 0o666;

/**
 * Removes from `mode` each permission of the group and of others that one of the `sources` denies them. `gid` is the group of the file
 * that gets the mode. A folder denies everything to those who can't enter it, and nothing to the rest. A source that is null or of another
 * type, such as a pipe or a network interface, counts as private.
 */
export function restrictedMode(mode: number, gid: bigint, sources: readonly (FileAccess | null)[]): number {
  return sources.reduce((rest, source) => rest & (OWNER | sharedPermissions(source, gid)), mode & PERMISSIONS);
}

function sharedPermissions(source: FileAccess | null, gid: bigint): number {
  if (!source?.isFile() && !source?.isDirectory()) return 0;

  // The multiplication turns each `--x` into `rwx`.
  const mode = source.isFile() ? Number(source.mode) : (Number(source.mode) & MAY_ENTER) * 0o7;
  if (gid === source.gid) return mode;

  // With different groups, a user may be in the group of one file, and among the others of the other file.
  const forEveryone = mode & (mode >> GROUP_SHIFT) & 0o7;
  return (forEveryone << GROUP_SHIFT) | forEveryone;
}
