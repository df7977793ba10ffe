import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Browser } from './context.ts';
import { fragmentOf, parseView, type View } from './view.ts';

/** Debounces URL updates. Safari refuses more than 100 in 10 seconds, which holding down a key would exceed. */
const URL_DELAY_MILLIS = 120;

/** Where the reader was: the scroll position, and the index of the focused link or -1. */
interface Place {
  readonly top: number;
  readonly link: number;
}

/** Where a navigation leads: to an earlier place, or to the element with this id. */
type Destination = Place | string;

const TOP: Place = { top: 0, link: -1 };

/** The view, kept in step with the URL's fragment. Back and Forward return to the place at which the reader left. */
export function useView(): [View, Browser['setView']] {
  const [view, setView] = useState(viewInUrl);
  const destination = useRef<Destination | null>(parseView(location.hash).section || TOP);
  useEffect(() => {
    // The browser would restore the position before the page is rendered.
    history.scrollRestoration = 'manual';
    const byEntry = new Map<number, Place>();
    const byPage = new Map<string, Place>();
    let current = { entry: historyEntry(), page: view.page };
    // Unlike `hashchange`, this is also fired between two entries with the same URL.
    addEventListener('popstate', () => {
      const place = { top: scrollY, link: [...document.links].indexOf(document.activeElement as HTMLAnchorElement) };
      byEntry.set(current.entry, place);
      byPage.set(current.page, place);
      const { page, section } = parseView(location.hash);
      current = { entry: historyEntry(), page };
      destination.current = byEntry.get(current.entry) ?? (section || (byPage.get(page) ?? TOP));
      setView(viewInUrl());
    });
  }, []);
  useEffect(() => {
    const hash = location.hash;
    const timer = setTimeout(() => location.hash === hash && history.replaceState(history.state, '', fragmentOf(view)), URL_DELAY_MILLIS);
    return () => clearTimeout(timer);
  }, [view]);
  useLayoutEffect(() => {
    if (destination.current !== null) goTo(destination.current);
    destination.current = null;
  }, [view]);
  return [view, (change) => setView((before) => ({ ...before, ...change }))];
}

/** The section is dropped, or else every link that is made from this view would lead there again. */
function viewInUrl(): View {
  return { ...parseView(location.hash), section: '' };
}

/** Identifies the current entry of the browser's history, also across reloads. */
function historyEntry(): number {
  if (typeof history.state !== 'number') history.replaceState(Math.random(), '');
  return history.state;
}

function goTo(destination: Destination): void {
  if (typeof destination === 'string') {
    const section = document.getElementById(destination);
    // An input must keep its place in the tab order.
    if (section && section.tabIndex < 0) section.tabIndex = -1;
    section?.focus({ preventScroll: true });
    section?.scrollIntoView();
  } else {
    (document.links[destination.link] ?? document.querySelector<HTMLElement>('h1[tabindex]'))?.focus({ preventScroll: true });
    scrollTo(0, destination.top);
  }
}
