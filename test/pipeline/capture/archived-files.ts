import { pcapFile } from '../../helpers/packets.ts';

// A capture and a text file, which the tests put into archives.

export const PACKETS = 100;
export const first = pcapFile(
  Array.from({ length: PACKETS }, (_, index) => Uint8Array.from({ length: 150 }, (_, at) => (index * at * 7) & 0xff)),
);
export const notes = { name: 'logs/notes.txt', bytes: Buffer.from('nothing to see here '.repeat(100)) };
export const NOT_READ =
  '"logs/notes.txt" in it isn\'t read: this is a text file, which begins with "nothing to see here nothing to see here nothing to see here…"';
