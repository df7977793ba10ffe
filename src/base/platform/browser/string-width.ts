/** Only terminals have columns. */
export function stringWidth(text: string): number {
  return text.length;
}
