import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);

/**
 * Columns that any text takes on a terminal. The package that knows is loaded when the first text needs it: its patterns of emoji take a quarter of
 * the time of a small capture's tree, and most captures hold ASCII alone.
 */
export function stringWidth(text: string): number {
  return (require('string-width') as typeof import('string-width')).default(text);
}
