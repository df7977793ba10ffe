import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Browser } from './context.ts';
import { fragmentOf, parseView, type View } from './view.ts';

/** Debounces URL updates. Safari refuses more than 100 in 10 seconds, which holding down a key would exceed. */
const URL_DELAY_MILLIS = 120;

/** Where the reader was on the report or on a subject's page: the scroll position, and the index of the focused link or -1. */
interface Place {
  readonly top: number;
  readonly link: number;
}

/** The view, kept in step with the URL's fragment. */
export function useView(): [View, Browser['setView']] {
  const [view, setView] = useState(() => parseView(location.hash));
  const places = useRef(new Map<string, Place>()).current;
  useEffect(() => {
    // The browser would restore the position before the page is rendered.
    history.scrollRestoration = 'manual';
    addEventListener('hashchange', ({ oldURL }) => {
      const link = [...document.links].indexOf(document.activeElement as HTMLAnchorElement);
      places.set(parseView(new URL(oldURL).hash).page, { top: scrollY, link });
      setView(parseView(location.hash));
    });
  }, []);
  useEffect(() => {
    const hash = location.hash;
    const timer = setTimeout(() => location.hash === hash && history.replaceState(null, '', fragmentOf(view)), URL_DELAY_MILLIS);
    return () => clearTimeout(timer);
  }, [view]);
  useLayoutEffect(() => {
    const { top = 0, link = -1 } = places.get(view.page) ?? {};
    (document.links[link] ?? document.querySelector<HTMLElement>('h1[tabindex]'))?.focus({ preventScroll: true });
    scrollTo(0, top);
  }, [view.page]);
  return [view, (change) => setView((before) => ({ ...before, ...change }))];
}
