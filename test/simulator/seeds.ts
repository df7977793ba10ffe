/** The seeds of arguments such as `41` and `1-100`; null if there is none, or one has another form. */
export function parseSeeds(words: readonly string[]): number[] | null {
  const seeds: number[] = [];
  for (const word of words) {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(word) ?? [];
    if (first === undefined) return null;
    for (let seed = Number(first); seed <= Number(last); seed++) seeds.push(seed);
  }
  return seeds.length === 0 ? null : seeds;
}
