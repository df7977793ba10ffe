// Keeps the view in the URL's fragment and in the browser's history.

import { fragmentOf, parseView, type View } from './view.ts';

/** Where the reader was: the scroll position, and the index of the focused link or -1. */
export interface Place {
  readonly top: number;
  readonly link: number;
}

/** Remembers the place at which the reader left each entry of the browser's history. */
export class ViewHistory {
  readonly #placeByEntry = new Map<number, Place>();
  readonly #placeByView = new Map<string, Place>();
  #entry = currentEntry();

  /** Stores a view in the current entry. */
  replace(view: View): void {
    const fragment = fragmentOf(view);
    if (fragment !== fragmentOf(parseView(location.hash))) history.replaceState(history.state, '', fragment);
  }

  /** Adds an entry, from which Back returns to `shown`. */
  push(shown: View, next: View): void {
    this.replace(shown);
    history.pushState(null, '', fragmentOf(next));
    this.moved(shown, next);
  }

  /** Call it when the browser has moved to another entry. Returns the place to return to, or null if the reader was not there before. */
  moved(shown: View, next: View): Place | null {
    const place = { top: scrollY, link: [...document.links].indexOf(document.activeElement as HTMLAnchorElement) };
    this.#placeByEntry.set(this.#entry, place);
    this.#placeByView.set(fragmentOf(shown), place);
    this.#entry = currentEntry();

    const placeOnOtherPage = next.page === shown.page ? undefined : this.#placeByView.get(fragmentOf(next));
    return this.#placeByEntry.get(this.#entry) ?? placeOnOtherPage ?? null;
  }
}

/** Identifies the current entry of the browser's history, also across reloads. */
function currentEntry(): number {
  if (typeof history.state !== 'number') history.replaceState(Math.random(), '');
  return history.state;
}
