// Keeps the view in the URL's fragment and in the browser's history.

import { blankView, fragmentOf, parseView, type View } from './view.ts';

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
  /** The control that added the current entry, until the browser moves to another entry. */
  #control: string | null = null;

  /** Stores a view in the current entry. */
  replace(view: View): void {
    if (awaitsCaptures(view)) return;

    const fragment = fragmentOf(view);
    if (fragment !== fragmentOf(parseView(location.hash))) history.replaceState(history.state, '', fragment);
  }

  /** Adds an entry, from which Back returns to `shown`. Consecutive changes by one `control` share an entry. */
  push(shown: View, next: View, control: string | null): void {
    if (control !== null && control === this.#control) return;

    this.replace(shown);
    history.pushState(null, '', fragmentOf(next));
    this.moved(shown, next);
    this.#control = control;
  }

  /** Call it when the browser has moved to another entry. Returns the place to return to, or null if the reader was not there before. */
  moved(shown: View, next: View): Place | null {
    const place = { top: scrollY, link: [...document.links].indexOf(document.activeElement as HTMLAnchorElement) };
    this.#placeByEntry.set(this.#entry, place);
    this.#placeByView.set(fragmentOf(shown), place);
    this.#entry = currentEntry();
    this.#control = null;

    const placeOnOtherPage = next.page === shown.page ? undefined : this.#placeByView.get(fragmentOf(next));
    return this.#placeByEntry.get(this.#entry) ?? placeOnOtherPage ?? null;
  }
}

/**
 * Whether the URL has a view of dropped captures that are not open, as after a reload. It is kept until the reader changes `shown`, the
 * view of the report that is in the file.
 */
export function awaitsCaptures(shown: View): boolean {
  return parseView(location.hash).capture !== '' && fragmentOf(shown) === fragmentOf(blankView(''));
}

/** Identifies the current entry of the browser's history, also across reloads. */
function currentEntry(): number {
  if (typeof history.state !== 'number') history.replaceState(Math.random(), '');
  return history.state;
}
