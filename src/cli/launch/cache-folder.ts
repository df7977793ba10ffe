import { existsSync, lstatSync, mkdirSync, realpathSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';

const STICKY = 0o1000;

/** Cached code is run, whoever put it there. Returns a folder that is this user's alone, or null. */
export function privateCacheFolder(): string | null {
  if (process.env['NODE_DISABLE_COMPILE_CACHE'] !== undefined) return null;

  try {
    const parent = realpathSync.native(tmpdir());
    return process.geteuid ? folderOfUser(parent, process.geteuid()) : folderInProfile(parent);
  } catch {
    // The temporary folder is missing or read-only.
    return null;
  }
}

function folderOfUser(parent: string, user: number): string | null {
  if (!isProtected(parent, user)) return null;

  const folder = join(parent, `kafka-dissect-cache-${user}`);
  if (!existsSync(folder)) mkdirSync(folder, 0o700);

  const stats = lstatSync(folder);
  return stats.isDirectory() && stats.uid === user && (stats.mode & 0o077) === 0 ? folder : null;
}

/** On Windows, Node shows no owners or ACLs. A user's profile is private, but C:\Windows\Temp is not. */
function folderInProfile(parent: string): string | null {
  const isInProfile = parent.startsWith(realpathSync.native(homedir()) + sep);
  return isInProfile ? join(parent, 'kafka-dissect-cache') : null;
}

/** Whether only this user and root can rename what they own in the folder, and in every folder above it. */
function isProtected(folder: string, user: number): boolean {
  const stats = lstatSync(folder);
  if (!stats.isDirectory() || (stats.uid !== user && stats.uid !== 0)) return false;
  if ((stats.mode & 0o022) !== 0 && (stats.mode & STICKY) === 0) return false;

  return dirname(folder) === folder || isProtected(dirname(folder), user);
}
