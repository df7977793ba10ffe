import type { Chart } from '../wording/report.ts';

/** For each chart, the name of the only series to show; empty to show all. */
type IsolatedSeries = { readonly [Kind in Chart['kind']]: string };

/**
 * The state of the user interface. All of it is stored in the URL fragment, so that a link restores the view. Empty strings are omitted
 * there.
 */
export interface View extends IsolatedSeries {
  /** Identifies the dropped captures that this view is of. Empty for the report that is in the file. */
  readonly capture: string;
  /** The subject whose page is shown in place of the report, and the search in the list of names. */
  readonly page: string;
  readonly names: string;
  /** The id of the selected finding, and those of all open findings, separated by spaces. */
  readonly finding: string;
  readonly open: string;
  /** Only in a link: the id of the element that it scrolls to. */
  readonly section: string;
  /** The id of the element that shows the reader's latest choice. A copied or reloaded URL opens there. */
  readonly at: string;
  /** The selected time, in seconds from the first packet: `12.5-31`. */
  readonly time: string;
  /** The subject that is drawn and whose exchanges are listed, and the search for one. */
  readonly subject: string;
  readonly draw: string;
  /** The search in the topics, whether they are shown as a table, and its sort column. A leading `-` reverses the order. */
  readonly topics: string;
  readonly rates: string;
  readonly sort: string;
  /** The client whose trace is shown, and whether the trace includes setup steps. */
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
  capture: '',
  page: '',
  names: '',
  finding: '',
  open: '',
  section: '',
  time: '',
  subject: '',
  draw: '',
  topics: '',
  rates: '',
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
  at: '',
};

const EXCHANGE_ID = /^x[\da-f]+$/;

/** The view in which a report opens. */
export function blankView(capture: string): View {
  return { ...blank, capture };
}

/** A fragment without `=` is the id of an exchange, or that of a section, as in the links that work without scripts. */
export function parseView(fragment: string): View {
  const text = fragment.slice(1);
  if (text.includes('=')) return { ...blank, ...Object.fromEntries(new URLSearchParams(text)) };
  return EXCHANGE_ID.test(text) ? { ...blank, exchange: text } : { ...blank, section: text };
}

/** The fragment is never empty, since a browser scrolls to the top after a link to `#` (HTML Standard, "Scrolling to a fragment"). */
export function fragmentOf(view: View): string {
  const choices = new URLSearchParams(Object.entries(view).filter(([, value]) => value !== ''));
  return `#${choices.toString() || 'page='}`;
}
