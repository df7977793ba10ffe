const PSEUDONYM = /^([a-z]+)-[\da-f]{12}$/;

/** Whether a text looks like a pseudonym of one of these kinds, as in a capture from `-w --redact`: `client-3f9a2b1c04de`. */
export function isPseudonym(text: string, ...kinds: readonly string[]): boolean {
  return kinds.includes(PSEUDONYM.exec(text)?.[1] ?? '');
}
