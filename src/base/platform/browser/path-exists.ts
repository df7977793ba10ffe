/** A browser has no working directory. */
export function pathExists(_path: string): boolean {
  return false;
}
