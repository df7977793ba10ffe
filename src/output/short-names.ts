import { Recent } from '../protocol/decode/records/recent.ts';
import { columnsOf, cutText, fitEnd } from './text.ts';

const LONG_WORD = /[^\s=]{17,}/g;
const API_OR_CODE = /^\W?[A-Z][A-Za-z_]+\W?$/;
const SHORTEST_NAME = 16;

/** Abbreviates long names so that they stay distinct, without knowing later names in advance. The text must already be escaped. */
export class ShortNames {
  /** Maps each abbreviation to the name that it was given to. */
  readonly #owners = Recent.ofBytes<string>();

  /**
   * Keeps the start of the name and a longer part of its end, where similar names usually differ. If that abbreviation is taken, shows the
   * part in which the two names differ instead.
   */
  name(name: string, columns: number): string {
    if (columnsOf(name) <= columns) return name;
    const head = Math.floor(columns / 4);
    let short = cutText(name, head + 1).slice(0, -1) + fitEnd(name, columns - head).trimEnd();
    for (let from = -1, owner = this.#owners.get(short); owner !== undefined; owner = this.#owners.get(short)) {
      const characters = [...name];
      const other = [...owner];
      const difference = characters.findIndex((character, at) => character !== other[at]);
      if (difference <= from) return short;
      from = difference;
      const start = Math.max(0, from - head);
      short = cutText((start > 0 ? '…' : '') + characters.slice(start).join(''), columns);
    }
    this.#owners.set(short, name, name.length);
    return short;
  }

  /** Fits a text into `columns`: first abbreviates its long names, then truncates its end. */
  text(text: string, columns: number): string {
    let excess = columnsOf(text) - columns;
    if (excess <= 0) return text;
    const shortened = text.replace(LONG_WORD, (name) => {
      if (API_OR_CODE.test(name)) return name;
      const short = this.name(name, Math.max(SHORTEST_NAME, columnsOf(name) - excess));
      excess -= columnsOf(name) - columnsOf(short);
      return short;
    });
    return cutText(shortened, columns);
  }
}
