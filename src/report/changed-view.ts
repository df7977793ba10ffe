import type { Report } from '../output/report/report.ts';
import { chosenElementIds } from './chosen-elements.ts';
import { exchangeFilter, FILTER_CHOICES } from './exchange-filter.ts';
import type { View } from './view.ts';

/** Applies a reader's choice. A chosen exchange is dropped if the choice removes it from the list, so that its details don't stay below. */
export function changedView(report: Report, view: View, change: Partial<View>): View {
  const [at = ''] = chosenElementIds(change);
  const changed = { ...view, at, ...change };
  if (!FILTER_CHOICES.some((choice) => choice in change)) return changed;

  const chosen = report.exchanges.find(({ id }) => id === changed.exchange);
  const isStillListed = chosen !== undefined && exchangeFilter(report, changed)(chosen);
  return isStillListed ? changed : { ...changed, exchange: '', side: '' };
}
