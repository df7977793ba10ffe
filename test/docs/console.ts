/** A command and what it prints, as a document shows them. */
export interface Example {
  readonly command: string;
  /** What is shown: `…` alone on a line stands for any number of lines, at the end of a line for its rest. */
  readonly shown: readonly string[];
  /** Its block is marked `console terminal`: it shows what a terminal shows, stderr included. */
  readonly isOnTerminal?: true;
}

const BLOCK = /^```console( terminal)?\n(.*?)^```$/gms;
const ELISION = '…';

/** The examples in the `console` blocks of a Markdown text: `$ command`, `> more of it`, and the output. */
export function examplesOf(markdown: string): Example[] {
  return [...markdown.matchAll(BLOCK)].flatMap(([, terminal, block = '']) => {
    const examples: { command: string; shown: string[] }[] = [];
    for (const line of block.trimEnd().split('\n')) {
      const last = examples.at(-1);
      if (line.startsWith('$ ')) examples.push({ command: line.slice(2), shown: [] });
      else if (last === undefined) throw new Error(`a console block begins with output: ${line}`);
      else if (line.startsWith('> ') && last.shown.length === 0) last.command += `\n${line.slice(2)}`;
      else last.shown.push(line);
    }
    return terminal === undefined ? examples : examples.map((example) => ({ ...example, isOnTerminal: true }));
  });
}

/** Whether the output is what an example shows. */
export function shows(shown: readonly string[], output: readonly string[]): boolean {
  const [first, ...rest] = shown;
  if (first === undefined) return output.length === 0;
  if (first !== ELISION) return matches(first, output[0]) && shows(rest, output.slice(1));
  if (rest.length === 0) return true;
  return output.some((_, index) => shows(rest, output.slice(index)));
}

/**
 * The document with an example's output replaced. One that ends in `…` keeps its number of lines or, after an empty line, of paragraphs.
 * Null if it has other elisions, which need an author.
 */
export function withOutput(markdown: string, { command, shown }: Example, output: readonly string[]): string | null {
  const kept = shown.at(-1) === ELISION ? shown.slice(0, -1) : shown;
  if (kept.some((line) => line.endsWith(ELISION))) return null;
  const paragraphEnds = (lines: readonly string[]) => lines.flatMap((line, index) => (line === '' ? [index + 1] : []));
  const length = kept.at(-1) === '' ? paragraphEnds(output)[paragraphEnds(kept).length - 1] : kept.length;
  const text = (lines: readonly string[]) => [`$ ${command.replaceAll('\n', '\n> ')}`, ...lines, ''].join('\n');
  return markdown.replace(text(shown), () => text(kept === shown ? output : [...output.slice(0, length), ELISION]));
}

function matches(shown: string, line: string | undefined): boolean {
  if (line === undefined) return false;
  return shown.endsWith(ELISION) ? line.startsWith(shown.slice(0, -ELISION.length)) : line === shown;
}
