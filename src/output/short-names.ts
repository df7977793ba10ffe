import { Recent } from '../protocol/decode/records/recent.ts';
import { columnsOf, cutText, fitEnd } from './text.ts';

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
}
