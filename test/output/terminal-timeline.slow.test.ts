// Compares the changes that the default view marks with those of `timeline`, in every recording.

import { globSync } from 'node:fs';
import test from 'ava';
import { visibleText } from '../../src/base/text/config-values.ts';
import { type ChangeRow, type HistoryRow, METADATA_LOG } from '../../src/contract/rows.ts';
import { titleOf } from '../../src/output/shown-configs.ts';
import { runCli } from '../helpers/run-cli.ts';
import { sweep } from '../helpers/sweep.ts';

/** A new value of a config in the list. `differs` is one that may also be a disagreement of two servers, or out of date. */
interface Mark {
  readonly kind: 'changed' | 'differs';
  readonly resource: string;
  readonly key: string;
  /** Its first word. */
  readonly value: string;
  /** One of the responses lacks the key. That may be due to another release of Kafka, and is then no change for `timeline`. */
  readonly isOfListing: boolean;
}

const TITLE = /^ {4}(\S.*?)(?:: [\d,]+ (?:of [\d,]+ )?configs?)?$/;
const CHANGED = /^ {6}(?<key>\S+) .* → (?<value>\S+).*\(changed since #/;
const DIFFERS = /^ {6}(?<key>\S+) +(?<value>\S+) .*(differs from #|may be out of date|replaced later)/;
const SAME_IN_RESOURCES = /^ {6}the same in [\d,]+ more resources?: (.*)/;
const HEADING = /^#(\d+) {2}/;
const SAME_AS_EXCHANGE =
  /^#\d+ {2}(?<subjects>.*?): .* (?:changed|differs between the servers) as (?:for (?<original>.*) )?in #(?<number>\d+)/;

/** Lines are not wrapped in a pipe, and `--full` names every resource. */
function marksIn(list: string): Mark[] {
  const marks: Mark[] = [];
  let resource = '';
  let ofResource: Mark[] = [];
  let ofExchange: Mark[] = [];
  const byExchange = new Map<string, Mark[]>();
  for (const line of list.split('\n')) {
    const heading = HEADING.exec(line)?.[1];
    if (heading !== undefined) {
      ofExchange = [];
      byExchange.set(heading, ofExchange);
    }

    const title = TITLE.exec(line)?.[1];
    if (title !== undefined) {
      resource = title;
      ofResource = [];
    }

    const { key, value } = (CHANGED.exec(line) ?? DIFFERS.exec(line))?.groups ?? {};
    if (key !== undefined && value !== undefined) {
      const mark: Mark = {
        kind: CHANGED.test(line) ? 'changed' : 'differs',
        resource,
        key,
        value,
        isOfListing: line.includes('(not listed)'),
      };
      marks.push(mark);
      ofResource.push(mark);
      ofExchange.push(mark);
    }

    for (const other of SAME_IN_RESOURCES.exec(line)?.[1]?.split(', ') ?? [])
      marks.push(...ofResource.map((mark) => ({ ...mark, resource: other })));
    marks.push(...sameMarksIn(line, byExchange));
  }
  return marks;
}

/** The marks of a line that refers to an earlier exchange. */
function sameMarksIn(line: string, byExchange: ReadonlyMap<string, readonly Mark[]>): Mark[] {
  const { subjects, original, number = '' } = SAME_AS_EXCHANGE.exec(line)?.groups ?? {};
  const earlier = byExchange.get(number) ?? [];
  const ofOriginal = earlier.filter(({ resource }) => resource === (original ?? earlier[0]?.resource));
  const resources = subjects?.split(', ').map((subject) => subject.replace(/ at \S+$/, '')) ?? [];
  return resources.flatMap((resource) => ofOriginal.map((mark) => ({ ...mark, resource })));
}

/** A `change` row compares two responses of one broker, or one with the deletion of a default for all brokers, which is a line of its own. */
function isDescribedChange(row: ChangeRow | HistoryRow): boolean {
  if (row.type !== 'change' || row.broker === METADATA_LOG) return false;

  const isDeletedDefault = row.resourceName === '' && row.to.value === null && row.by.length > 0;
  return row.from.value !== row.to.value && !isDeletedDefault;
}

function isOfConfig(row: ChangeRow | HistoryRow, { resource, key }: Mark): boolean {
  return row.key === key && titleOf({ type: row.resourceType, name: row.resourceName }) === resource;
}

/** The view has words for a missing or hidden value, and only an excerpt of a long one. */
function leadsTo({ to }: ChangeRow | HistoryRow, { value }: Mark): boolean {
  return /^[(<…]/.test(value) || visibleText(to?.value ?? '').split(' ')[0] === value;
}

/** A response waits behind a gap until later ones have been listed, so the view can't see that the config changed back in between. */
const READ_OUT_OF_ORDER = 'lost-answer-same-id-other-resource.pcap';
const recordings = globSync('{captures,test/data}/**/*.{pcap,pcapng}{,.gz}').filter((file) => !file.endsWith(READ_OUT_OF_ORDER));

for (const file of sweep(recordings.sort())) {
  test.serial(`the default view has the changes of timeline, each once: ${file}`, async (t) => {
    const { stdout: screen } = await runCli(['-q', '--full', '-f', 'table', '--depth', '0', file]);
    const [list = ''] = screen.split(/^(?:Changes seen|Differences seen|The fields of)/m);
    if (!list.includes('DescribeConfigs v')) {
      t.notRegex(screen, /changed since/);
      return;
    }

    const marks = marksIn(list);
    const { stdout } = await runCli(['timeline', '-q', file]);
    const rows: (ChangeRow | HistoryRow)[] = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));

    const described = rows.filter(isDescribedChange);
    const missing = described.filter((row) => !marks.some((mark) => isOfConfig(row, mark) && leadsTo(row, mark)));
    t.deepEqual(missing, [], 'changes that the view lacks');

    // A `history` row is one change in the cluster. A broker that lagged shows it once more, after its old value has differed.
    const surplus = marks.filter((mark) => {
      const ofConfig = marks.filter(({ resource, key }) => resource === mark.resource && key === mark.key);
      const shownCount = ofConfig.filter(({ kind, value }) => kind === 'changed' && value === mark.value).length;
      const lagCount = ofConfig.filter(({ kind }) => kind === 'differs').length;
      const changeCount = rows.filter((row) => row.type === 'history' && isOfConfig(row, mark) && leadsTo(row, mark)).length;
      return !mark.isOfListing && shownCount > changeCount + lagCount;
    });
    t.deepEqual(surplus, [], 'changes that the view shows too often');
  });
}

test.serial('the marks of a broker with two listeners are read', async (t) => {
  const { stdout } = await runCli(['-q', '--full', '-f', 'table', 'test/data/configs/two-listeners.pcap.gz']);
  const ofOrders = marksIn(stdout).filter(({ resource, key }) => resource === 'topic prod.orders' && key === 'retention.ms');
  t.deepEqual(
    ofOrders.map(({ kind, value }) => `${kind} ${value}`),
    Array(4).fill(['changed 259200000', 'changed 604800000']).flat(),
  );
});
