import type { View } from './view.ts';

type Choice = Exclude<keyof View, 'capture' | 'page' | 'section' | 'at' | 'open'>;

/** The ids of the elements that show the choices in a view, or in a change to it. The most specific choice comes first. */
export function chosenElementIds(view: Partial<View>): string[] {
  const idsByChoice: Record<Choice, string> = {
    exchange: 'exchange',
    side: 'exchange',
    tree: 'exchange',
    configs: 'exchange',
    overrides: 'exchange',
    search: 'exchanges',
    failed: 'exchanges',
    slowest: 'exchanges',
    client: 'steps',
    setup: 'steps',
    subject: 'subject',
    draw: 'subject',
    topics: 'topics',
    rates: 'topics',
    sort: 'topics',
    names: 'directory',
    produced: 'chart-produced',
    consumed: 'chart-consumed',
    errors: 'chart-errors',
    latency: 'chart-latency',
    lag: 'chart-lag',
    describes: 'chart-describes',
    network: 'chart-network',
    time: 'timeline',
    finding: `finding-${view.finding}`,
  };
  return Object.entries(idsByChoice).flatMap(([choice, id]) => (view[choice as Choice] ? id : []));
}
