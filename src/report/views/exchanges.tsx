import { useMemo } from 'preact/hooks';
import { countText, millisText, pluralize } from '../../base/text/quantities.ts';
import type { ListedExchange } from '../../output/report/report.ts';
import type { SubjectPage } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { defaultExchange } from '../default-selection.ts';
import { bestMatch, clientIdText, exchangeFilter } from '../exchange-filter.ts';
import { clock } from '../format.ts';
import { exchangesOf, kindOf, serverName, useChosenSubject } from '../subjects.ts';
import { Checkbox, Search, SelectedTime } from './controls.tsx';
import { ExchangeDetail } from './exchange-detail.tsx';
import { Rows } from './rows.tsx';
import { ChosenSubject } from './subject-links.tsx';
import { useMedia } from './use-media.ts';

/** The exchanges of the selected time, and the chosen one below them. Only an exchange that the reader chose is printed. */
export function Exchanges() {
  const { report, view } = useReport();
  const { exchanges, exchangeCount } = report;
  const page = useChosenSubject();
  const listed = useListedExchanges();
  const chosen = useChosenExchange(listed);

  return (
    <section id="exchanges" class={view.exchange === '' ? 'screen-only' : undefined}>
      <div class="bar">
        <h2>Exchanges</h2>
        <ChosenSubject />
        <SelectedTime />
        <span id="found" class="soft" aria-live="polite">
          {countText(listed.length)} of {countText(exchanges.length)}
        </span>
        <Search name="search" label="Search API, client, user, topic, config key, error, time, packet:2010" />
        <Checkbox name="failed" label="failed only" />
        <Checkbox name="slowest" label="slowest first" />
      </div>
      {exchanges.length < exchangeCount && (
        <p class="soft">
          A sample of the {pluralize(exchangeCount, 'exchange')}: the most common kinds are thinned out, so that rare APIs, errors and slow
          responses stay. For all of a shorter time, make a report with <code>--since</code> and <code>--until</code>.
        </p>
      )}
      {page && <SubjectNote page={page} />}
      <ExchangeList listed={listed} chosen={chosen} />
      <section id="exchange" tabIndex={-1} aria-label="The chosen exchange">
        {chosen && !listed.includes(chosen) && <p class="notable screen-only">The filters of the list above leave this exchange out.</p>}
        {chosen ? (
          <ExchangeDetail exchange={chosen} />
        ) : (
          view.exchange && <p class="empty">The exchange of this link is not in this report.</p>
        )}
      </section>
    </section>
  );
}

/** The exchanges that match the chosen subject, the selected time and the controls above the list. */
function useListedExchanges(): ListedExchange[] {
  const { report, view } = useReport();
  const { search, failed, slowest, time } = view;
  const page = useChosenSubject();
  const subjectExchanges = useMemo(() => (page ? exchangesOf(page, report) : report.exchanges), [page, report]);

  return useMemo(() => {
    const matchingExchanges = subjectExchanges.filter(exchangeFilter(report, { search, failed, time }));
    if (slowest) matchingExchanges.sort((one, other) => (other.latencyMs ?? -1) - (one.latencyMs ?? -1));
    return matchingExchanges;
  }, [report, subjectExchanges, search, failed, slowest, time]);
}

/** The exchange that the reader chose. Until then it is the report's default one or, in a filtered or sorted list, the best match. */
function useChosenExchange(listed: readonly ListedExchange[]): ListedExchange | undefined {
  const { report, view } = useReport();
  const defaultChoice = useMemo(() => defaultExchange(report), [report]);
  if (view.exchange !== '') return report.exchanges.find(({ id }) => id === view.exchange);
  if (view.slowest) return listed[0];

  const isWholeList = listed.length === report.exchanges.length;
  return isWholeList && defaultChoice ? defaultChoice : bestMatch(listed, view.search);
}

function ExchangeList({ listed, chosen }: { readonly listed: readonly ListedExchange[]; readonly chosen: ListedExchange | undefined }) {
  const { pages, browser } = useReport();
  const isNarrow = useMedia('(max-width: 800px)');
  if (listed.length === 0) return <p class="empty">No exchange in this report matches.</p>;

  const idAt = (index: number) => listed[index]?.id ?? '';
  // A click opens an exchange as a link does. The arrow keys keep the tab, so that a reader can compare several requests.
  const choose = (index: number) => browser?.navigate({ exchange: idAt(index), side: '' });
  const moveTo = (index: number) => browser?.setView({ exchange: idAt(index) });

  function row(index: number, id: string) {
    const exchange = listed[index] as ListedExchange;
    const { time, server, api, subject, result, isBad, latencyMs } = exchange;
    return (
      <div key={id} id={id} role="option" class="row" aria-selected={listed[index] === chosen} onClick={() => choose(index)}>
        <span class="soft">{clock(time, 3)}</span>
        <bdi>{clientIdText(exchange)}</bdi>
        <bdi class="soft" title={server}>
          {serverName(pages, server)}
        </bdi>
        <span>
          <strong>{api}</strong> <bdi>{subject}</bdi>
        </span>
        <bdi class={isBad ? 'bad' : ''}>{result}</bdi>
        <span class="number soft">{latencyMs !== null && millisText(latencyMs)}</span>
      </div>
    );
  }

  return (
    <>
      <div class="titles" aria-hidden="true">
        <span>Time</span>
        <span>Client</span>
        <span>Broker</span>
        <span>Request</span>
        <span>Result</span>
        <span class="number">Latency</span>
      </div>
      <Rows
        id="list"
        role="listbox"
        label="Exchanges"
        count={listed.length}
        rowPixels={isNarrow ? 62 : 26}
        active={chosen ? listed.indexOf(chosen) : -1}
        row={row}
        onMove={moveTo}
      />
    </>
  );
}

/** Where the list differs from what a reader would expect for a subject. */
function SubjectNote({ page }: { readonly page: SubjectPage }) {
  const { pages } = useReport();
  const kind = kindOf(page);
  const isInOtherClusters = (kind === 'topic' || kind === 'group') && page.subjects.some((key) => (pages.get(key)?.length ?? 0) > 1);
  return (
    <>
      {kind === 'group' && <p class="soft">A Fetch names no group. For the fetches of a member, choose its client.</p>}
      {isInOtherClusters && <p class="soft">The list includes the {kind}s of other clusters that have this name.</p>}
    </>
  );
}
