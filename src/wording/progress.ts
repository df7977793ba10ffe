import type { GroupRow, ProgressState } from '../contract/traffic-rows.ts';

const STATE_TEXTS: Readonly<Record<ProgressState, string>> = {
  idle: 'idle',
  'keeps-up': 'keeps up',
  'catches-up': 'catches up',
  'falls-behind': 'falls behind',
  'no-progress': 'makes no progress',
  unknown: 'progress unknown',
};

export function stateText(state: ProgressState): string {
  return STATE_TEXTS[state];
}

/** Whether a state is highlighted. */
export function isTrouble(state: ProgressState): boolean {
  return state === 'falls-behind' || state === 'no-progress';
}

/** A group's state is not that of a topic to which it no longer subscribes. */
export function isRowInTrouble({ progress, isUnsubscribed }: GroupRow): boolean {
  return isTrouble(progress) && !isUnsubscribed;
}

export function isUpToDate(state: ProgressState): boolean {
  return state === 'idle' || state === 'keeps-up';
}
