/** The code for a name, which may be `UNKNOWN(9)`. Throws for a name that isn't in `names`, which means a typo in our source. */
export function codeNamed(names: ReadonlyMap<number, string>, name: string): number {
  for (const [code, each] of names) if (each === name) return code;
  const [, unknown] = /^UNKNOWN\((.*)\)$/.exec(name) ?? [];
  if (unknown === undefined) throw new Error(`no code is named ${name}`);
  return Number(unknown);
}

export function codesOf(names: ReadonlyMap<number, string>, wanted: readonly string[]): ReadonlySet<number> {
  return new Set(wanted.map((name) => codeNamed(names, name)));
}
