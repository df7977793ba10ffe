import { type OptionWords, withOptions } from '../../base/text/filter-words.ts';
import { commandText } from '../../base/text/shell.ts';
import { exactPattern } from '../../contract/exact-pattern.ts';
import type { PacketRef } from '../../contract/rows.ts';
import type { Style, Theme } from '../theme.ts';
import type { RowTimes } from './row-times.ts';
import type { Cell } from './table.ts';

/** More captures than that aren't named in a command. */
const MOST_NAMED = 2;

/** What was read, as a command names it. */
export interface ReadFiles {
  /** Empty where it was no file. */
  readonly captures: readonly string[];
  readonly keyLogs: readonly string[];
  /** Names are pseudonyms: a command would find nothing by them. */
  readonly isRedacted: boolean;
  readonly filters?: readonly OptionWords[];
}

/** Makes cells in the styles of a theme, and shows times in one way. Texts may hold bytes from the wire: the table escapes them. */
export class Cells {
  readonly theme: Theme;
  readonly times: RowTimes;
  readonly #files: ReadFiles;
  /** Length of the folder that all captures are in. */
  readonly #folder: number;

  constructor(theme: Theme, times: RowTimes, files: ReadFiles) {
    this.theme = theme;
    this.times = times;
    this.#files = files;
    this.#folder = commonFolder(files.captures);
  }

  get isFiltered(): boolean {
    return Boolean(this.#files.filters?.length);
  }

  plain(text: string | number): Cell {
    return { text: String(text), style: this.theme.name };
  }

  /** There for whoever wants it. */
  muted(text: string | number): Cell {
    return { text: String(text), style: this.theme.span };
  }

  /** What a row is about. */
  subject(text: string): Cell {
    return { text, style: this.theme.type };
  }

  /** Done, or as it should be. */
  good(text: string | number): Cell {
    return { text: String(text), style: this.theme.value };
  }

  /** Worth a look. */
  notable(text: string | number): Cell {
    return { text: String(text), style: this.theme.code };
  }

  /** Failed. */
  bad(text: string | number): Cell {
    return { text: String(text), style: this.theme.bad };
  }

  /** A command that goes on with the same question, behind the words that say what it shows. */
  command(words: readonly string[], what = '', captures?: readonly string[]): Cell {
    return this.exactCommand(words[0] === 'show' ? words : withOptions(words, this.#files.filters ?? []), what, captures);
  }

  /** The same without adding the filters: a finding's command has those that let its evidence through. A `--redact` key is never shown. */
  exactCommand(given: readonly string[], what = '', captures = this.#files.captures): Cell {
    const words = withOptions(given, this.#files.isRedacted ? [['--redact']] : []);
    const named = captures.length === 0 || captures.length > MOST_NAMED ? ['CAPTURE'] : captures.map(notAnOption);
    const keyLogs = this.#files.keyLogs.flatMap((name) => ['--keylog', notAnOption(name)]);
    return { text: what + commandText(['kafka-dissect', ...words, ...keyLogs, ...named]), style: this.theme.about, isCommand: true };
  }

  /** The same, where it chooses by names that are shown: none for pseudonyms. */
  next(words: readonly string[], what: string, captures?: readonly string[]): Cell[] {
    return this.#files.isRedacted ? [] : [this.command(words, what, captures)];
  }

  /** A packet's number, and where several captures are read the one that it is in: as `show packet:` takes it. */
  packetText({ packet, capture }: PacketRef): string {
    return capture === undefined ? String(packet) : `${packet}@${capture.slice(this.#folder)}`;
  }

  packet(ref: PacketRef): Cell {
    return this.muted(this.packetText(ref));
  }

  /** The command that shows the exchange of the first row's packet. */
  showFirst([row]: readonly PacketRef[]): Cell[] {
    if (row === undefined) return [];
    const captures = row.capture === undefined ? this.#files.captures : [row.capture];
    return [this.command(['show', `packet:${row.packet}`], `Details of packet ${row.packet}: `, captures)];
  }

  /** The command that lists the requests that the first row counts. */
  listFirst([row]: readonly { readonly apiName?: string; readonly clientId?: string | null }[]): Cell[] {
    if (row === undefined) return [];
    const { apiName, clientId } = row;
    return this.next(
      ['-f', 'line', ...(apiName ? ['--api', apiName] : []), ...(clientId ? ['--client-id', exactPattern(clientId)] : [])],
      'Requests of the first row: ',
    );
  }

  heading(text: string): Cell {
    return { text, style: this.theme.heading };
  }

  /** What may not be known. */
  known(text: string | null, style: Style = this.theme.name): Cell {
    return text === null ? this.muted('?') : { text, style };
  }

  clock(time: string | null): Cell {
    return this.muted(this.times.clock(time));
  }
}

/** Length of the path, slash included, that all names begin with. */
function commonFolder([first = '', ...others]: readonly string[]): number {
  let length = 0;
  while (length < first.length && others.every((name) => name[length] === first[length])) length++;
  return first.slice(0, length).lastIndexOf('/') + 1;
}

function notAnOption(path: string): string {
  return path.startsWith('-') ? `./${path}` : path;
}
