/** Matches the file names of tcpdump and Wireshark, including rotated and compressed files: `kafka.pcap17`, `kafka.pcapng.gz`. */
export const CAPTURE_NAME = /\.p?cap(?:ng)?[._-]?\d*(?:\.gz|\.zst)?$/i;

/** The name of a capture, by its index among those that are read. */
export function captureName(captures: readonly string[], index: number): string {
  return captures[index] ?? `capture ${index}`;
}

export function withoutFolders(path: string): string {
  return path.replace(/^.*[/\\]/s, '');
}
