/** Display width only matters in a terminal. */
export function stringWidth(text: string): number {
  return text.length;
}
