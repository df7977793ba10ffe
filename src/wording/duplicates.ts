/** The note on exchanges that were left out as duplicates. It is followed by the command with {@link SHOW_DUPLICATES}. */
export const DUPLICATES_NOTE =
  'Some requests were captured on both sides of a proxy or NAT, and the duplicates are left out. To see them, look for duplicateOf in the output of:';

export const SHOW_DUPLICATES = ['--api', 'all', '-f', 'ndjson'];
