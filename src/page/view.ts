import type { Chart } from '../contract/overview.ts';

/** For each chart, the name of the one series that it shows. */
type IsolatedSeries = { readonly [Kind in Chart['kind']]: string };

/** What the reader has chosen. The URL's fragment holds all of it, so that a link shows the same; empty strings are left out there. */
export interface View extends IsolatedSeries {
  readonly finding: string;
  /** The selected time, in seconds from the first packet: `12.5-31`. */
  readonly time: string;
  /** The search in the table of topics, and the column it is sorted by; `-` before that reverses the order. */
  readonly topics: string;
  readonly sort: string;
  /** Whose steps are shown, and whether with those of setup. */
  readonly client: string;
  readonly setup: string;
  /** The search in the list of exchanges, and the list's options. */
  readonly search: string;
  readonly failed: string;
  readonly slowest: string;
  readonly exchange: string;
  readonly side: string;
  /** Whether a DescribeConfigs response is shown as a tree instead of a table; the table's search and option. */
  readonly tree: string;
  readonly configs: string;
  readonly overrides: string;
}

const blank: View = {
  finding: '',
  time: '',
  topics: '',
  sort: '',
  client: '',
  setup: '',
  search: '',
  failed: '',
  slowest: '',
  exchange: '',
  side: '',
  tree: '',
  configs: '',
  overrides: '',
  produced: '',
  consumed: '',
  errors: '',
  latency: '',
  lag: '',
  describes: '',
  network: '',
};

/** A fragment without names is the id of an exchange. */
export function parseView(fragment: string): View {
  const text = fragment.slice(1);
  return text.includes('=') ? { ...blank, ...Object.fromEntries(new URLSearchParams(text)) } : { ...blank, exchange: text };
}

export function fragmentOf(view: View): string {
  return `#${new URLSearchParams(Object.entries(view).filter(([, value]) => value !== ''))}`;
}
