import { bytesText, countText } from '../../base/text/quantities.ts';
import { BLOCK_TITLES } from '../../output/tables/block-lines.ts';
import { commandLine, KAFKA_COMMANDS } from '../../protocol/schema/kafka-commands.ts';
import { LAG_AT_COMMITS, LOG_END } from '../../wording/lag.ts';
import type { Series, TimeSpan, TopicTraffic } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { amount } from '../format.ts';
import { matcher } from '../search.ts';
import type { TimeAxis } from '../time-axis.ts';
import { Blocks } from './blocks.tsx';
import { Checkbox, Linked, Name, Search, SelectedTime } from './controls.tsx';

type Row = ReturnType<typeof rowOf>;

const byName = (name: (row: Row) => string | undefined) => (one: Row, other: Row) => (name(one) ?? '').localeCompare(name(other) ?? '');
const largestFirst = (size: (row: Row) => number | null) => (one: Row, other: Row) => (size(other) ?? -1) - (size(one) ?? -1);

const columns = [
  { id: 'producers', title: 'Producers', isNumber: false, compare: byName(({ producers }) => producers[0]?.name) },
  { id: 'topic', title: 'Topic', isNumber: false, compare: byName(({ name }) => name) },
  { id: 'records', title: 'Records/s', isNumber: true, compare: largestFirst(({ rate }) => rate) },
  { id: 'bytes', title: 'Bytes/s', isNumber: true, compare: largestFirst(({ byteRate }) => byteRate) },
  { id: 'groups', title: 'Groups', isNumber: false, compare: byName(({ consumers }) => consumers[0]?.name) },
  {
    id: 'lag',
    title: 'Lag at end',
    isNumber: true,
    compare: largestFirst(({ consumers }) => Math.max(-1, ...consumers.map(({ lag }) => lag ?? -1))),
  },
] as const;

/** How each topic is used, in the words of `summary`. Those are about the whole capture, so a selected time shows the rates instead. */
export function Topics() {
  const { report, view, selection, browser } = useReport();
  const section = report.body.find(({ kind }) => kind === 'topics');
  const hasRates = report.topics.length > 0;
  const hasLag = report.topics.some(({ consumers }) => consumers.some(({ lag }) => lag.length > 0));
  const showsRates = hasRates && (view.rates !== '' || selection !== null);
  return (
    <section id="topics">
      <div class="bar">
        <h2>{BLOCK_TITLES.topics}</h2>
        {showsRates && <SelectedTime />}
        {section && section.note.length > 0 && (
          <span class="soft">
            <Linked text={section.note} />
          </span>
        )}
        <Search name="topics" label="Search topics, writers and groups" />
        {browser && hasRates && selection === null && <Checkbox name="rates" label="as a table of rates" />}
      </div>
      {section && !showsRates ? <Blocks section={section} search={view.topics} /> : <Rates />}
      {section && !showsRates && hasLag && <p class="soft">{LAG_AT_COMMITS}, without the records written since.</p>}
    </section>
  );
}

/** Producers → topics → groups, with their rates in the selected time and the lag at its end. */
function Rates() {
  const { report, view, axis, selection, browser } = useReport();
  const isReversed = view.sort.startsWith('-');
  const sorted = columns.find(({ id }) => id === view.sort.replace('-', '')) ?? columns[2];
  const matches = matcher(view.topics);
  const rows = report.topics
    .filter((topic) => matches([topic, ...topic.producers, ...topic.consumers].map(({ name }) => name).join(' ')))
    .map((topic) => rowOf(topic, axis, selection ?? axis))
    .sort((one, other) => (isReversed ? -1 : 1) * sorted.compare(one, other));
  const order = sorted.isNumber === isReversed ? 'ascending' : 'descending';
  return (
    <>
      <section class="scrolled" tabIndex={0} aria-label="Topics">
        <table>
          <thead>
            <tr>
              {columns.map(({ id, title, isNumber }) => (
                <th key={id} class={isNumber ? 'number' : id} aria-sort={id === sorted.id ? order : undefined}>
                  <button type="button" onClick={() => browser?.setView({ sort: id === sorted.id && !isReversed ? `-${id}` : id })}>
                    {title}
                  </button>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <TopicRow key={row.subject} row={row} />
            ))}
          </tbody>
        </table>
        {rows.length === 0 && <p class="empty">No topic in this report matches.</p>}
      </section>
      <p class="soft">
        Rates are averages. The lag is the {LOG_END} minus the committed offset at the end of the selected time. It includes the records
        written since the last commit, so it can be higher than a lag that is measured at the commits. A dash means that the capture doesn't
        show the figure.
        {report.topics.some(({ isUnnamed }) => isUnnamed) && (
          <>
            {' '}
            Topics that the capture never names are shown by their ids: <code>{commandLine(KAFKA_COMMANDS.describeTopics)}</code> lists
            both.
          </>
        )}
      </p>
    </>
  );
}

function rowOf(topic: TopicTraffic, axis: TimeAxis, span: TimeSpan) {
  const rated = ({ name, subject, values }: Series) => ({ name, subject, rate: axis.perSecond(values, span) });
  return {
    ...rated(topic),
    byteRate: axis.perSecond(topic.bytes, span),
    producers: topic.producers.map(rated),
    consumers: topic.consumers.map((consumer) => ({ ...rated(consumer), lag: axis.last(consumer.lag, span) })),
  };
}

function TopicRow({ row }: { readonly row: Row }) {
  return (
    <tr>
      <td class="producers">
        <Clients clients={row.producers} />
      </td>
      <th scope="row" class="topic">
        <Name {...row} />
      </th>
      <td class="number records">{row.rate === null ? '–' : amount(row.rate)}</td>
      <td class="number bytes">{row.byteRate === null ? '–' : bytesText(Math.round(row.byteRate))}</td>
      <td class="groups">
        <Clients clients={row.consumers} isConsumer />
      </td>
      <td class="number lag">
        {row.consumers.map(({ name, subject, lag }) => (
          <div key={`${subject} ${name}`}>{lag === null ? '–' : countText(lag)}</div>
        ))}
      </td>
    </tr>
  );
}

function Clients({ clients, isConsumer = false }: { readonly clients: Row['producers']; readonly isConsumer?: boolean }) {
  const { filterNote } = useReport().report;
  if (clients.length === 0) return <span class="soft">{filterNote === null ? 'unknown' : 'none match'}</span>;
  return clients.map((client) => (
    <div key={`${client.subject} ${client.name}`} class="client">
      <Name {...client} />
      {isConsumer && client.subject.startsWith('client ') && <span class="soft">(group unknown)</span>}
      {client.rate !== null && <span class="soft">{amount(client.rate)}/s</span>}
    </div>
  ));
}
