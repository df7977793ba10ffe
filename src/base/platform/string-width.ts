import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/**
 * The number of terminal columns that a text occupies. The package is loaded on first use: compiling its emoji patterns takes a quarter of
 * the time needed to print a small capture as a tree, and most captures contain only ASCII.
 */
export function stringWidth(text: string): number {
  return (require('string-width') as typeof import('string-width')).default(text);
}
