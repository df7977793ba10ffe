import { countText, pluralize } from '../../base/text/quantities.ts';
import type { ConfigTable } from '../../output/report/config-tables.ts';
import { configRowMatcher } from '../config-search.ts';
import { useReport } from '../context.ts';
import { matcher } from '../search.ts';
import { Checkbox, Search } from './controls.tsx';

/** A response may describe thousands of topics, and a browser takes seconds to lay out so many rows. */
const SHOWN_ROWS = 1000;

/** The keys, values and sources of a DescribeConfigs response, under the name of each resource. */
export function Configs({ tables, missing }: { readonly tables: readonly ConfigTable[]; readonly missing: string | null }) {
  const { view } = useReport();
  const matches = matcher(view.configs);
  const matchesRow = configRowMatcher(view.configs);
  const found = tables.flatMap((table) => {
    const { resource, error } = table;
    const rows = table.rows.filter(
      ({ key, value, source, isOverride, indexed }) =>
        (isOverride || !view.overrides) && matchesRow(`${resource} ${key} ${value} ${source}`, indexed),
    );
    return rows.length > 0 || (table.rows.length === 0 && matches(`${resource} ${error ?? ''}`)) ? { ...table, rows } : [];
  });
  const shown = firstRows(found);
  return (
    <div id="configs">
      <div class="bar">
        <span class="soft" aria-live="polite">
          {countText(rowCount(found))} of {pluralize(rowCount(tables), 'config')}
        </span>
        <Checkbox name="overrides" label="only overrides (*)" />
        <Search name="configs" label="Search key, value, source, resource" />
      </div>
      {missing && <p class="bad">Configs may be missing: {missing}.</p>}
      <section class="scrolled" tabIndex={0} aria-label="Configs">
        <table>
          <thead>
            <tr>
              <th>Key</th>
              <th>Value</th>
              <th>Source</th>
            </tr>
          </thead>
          {shown.map((table) => (
            <Resource key={table} table={table} />
          ))}
        </table>
        {found.length === 0 && <p class="empty">No config matches.</p>}
        {(shown.length < found.length || rowCount(shown) < rowCount(found)) && (
          <p class="empty">Only the first {countText(SHOWN_ROWS)} rows are shown. Search to see the others.</p>
        )}
      </section>
    </div>
  );
}

function Resource({ table: { resource, error, rows } }: { readonly table: ConfigTable }) {
  return (
    <tbody>
      <tr>
        <th colSpan={3} scope="rowgroup">
          <bdi>{resource}</bdi> {error ? <bdi class="bad">{error}</bdi> : rows.length === 0 && <span class="soft">no configs</span>}
        </th>
      </tr>
      {rows.map((row) => (
        <tr key={row} class={row.isOverride ? 'override' : ''}>
          {[row.key, row.value, row.source].map((text, column) => (
            <td key={column}>
              <bdi>{text}</bdi>
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  );
}

function rowCount(tables: readonly ConfigTable[]): number {
  return tables.reduce((sum, { rows }) => sum + rows.length, 0);
}

function firstRows(tables: readonly ConfigTable[]): ConfigTable[] {
  let room = SHOWN_ROWS;
  return tables.flatMap((table) => {
    if (room <= 0) return [];
    const rows = table.rows.slice(0, room);
    room -= Math.max(1, rows.length);
    return { ...table, rows };
  });
}
