import { pluralize } from '../base/text/quantities.ts';
import type { CaptureFile, Provenance } from '../contract/provenance.ts';

/** A rotated capture can have hundreds of files. */
const MAX_NAMED_FILES = 10;

/** `Made by kafka-dissect 1.2.3 from a.pcap (1,024 bytes). Filter: --topic orders` */
export function provenanceText({ version, files, filter }: Provenance): string {
  const named = files.slice(0, MAX_NAMED_FILES).map(fileText).join(', ');
  const others = files.length > MAX_NAMED_FILES ? ` and ${pluralize(files.length - MAX_NAMED_FILES, 'more file')}` : '';
  return `Made by kafka-dissect ${version} from ${named}${others}.${filter === null ? '' : ` Filter: ${filter}`}`;
}

/** The size is exact, so that it helps to identify the file. */
export function fileText({ name, bytes }: CaptureFile): string {
  if (name === '-') return 'standard input';
  return bytes === null ? name : `${name} (${pluralize(bytes, 'byte')})`;
}
