/** Signatures of the records of a zip archive (PKWARE's APPNOTE.TXT, sections 4.3.7 to 4.3.16). */
export const FILE_HEADER = 0x04034b50;
export const DESCRIPTOR = 0x08074b50;
export const DIRECTORY_HEADER = 0x02014b50;
export const END_RECORD = 0x06054b50;
/** The length of the end record without its comment, which has at most 65,535 bytes. */
export const END_RECORD_BYTES = 22;

/** The first part of a split archive begins with the descriptor's signature, which may become "PK00" if it is the only one (section 8.5). */
export const SPLIT_MARKERS: readonly number[] = [DESCRIPTOR, 0x30304b50];

/**
 * The records that follow the last file, by signature: the length of the fixed part, and the offsets in it of the lengths of the variable
 * parts. Only the low 16 bits of a length are read: the wider fields are those of small records.
 */
export const DIRECTORY_RECORDS: ReadonlyMap<number, readonly [fixedBytes: number, ...lengthsAt: number[]]> = new Map([
  [0x08064b50, [8, 4]], // archive extra data
  [DIRECTORY_HEADER, [46, 28, 30, 32]],
  [0x05054b50, [6, 4]], // digital signature
  [0x06064b50, [12, 4]], // Zip64 end record
  [0x07064b50, [20]], // Zip64 end locator
  [END_RECORD, [END_RECORD_BYTES, 20]],
]);

/** Whether a record with this signature may follow a file. */
export function mayFollowFile(signature: number): boolean {
  return signature === FILE_HEADER || DIRECTORY_RECORDS.has(signature);
}
