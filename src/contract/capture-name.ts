/** Matches the file names of tcpdump and Wireshark, including rotated and compressed files: `kafka.pcap17`, `kafka.pcapng.gz`. */
export const CAPTURE_NAME = /\.p?cap(?:ng)?[._-]?\d*(?:\.gz|\.zst)?$/i;

/** The name of a capture, by its index among those that are read. */
export function captureName(captures: readonly string[], index: number): string {
  return captures[index] ?? `capture ${index}`;
}

export function withoutFolders(path: string): string {
  return path.replace(/^.*[/\\]/s, '');
}

/** A path for a suggested command. With `--redact` it has no folders, which may name a customer or a user. */
export function suggestedPath(path: string, isRedacted: boolean): string {
  if (!isRedacted) return path;

  const name = withoutFolders(path) || 'CAPTURE';
  return name !== path && name.startsWith('-') ? `./${name}` : name;
}
