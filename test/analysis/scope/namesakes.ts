import { changed, connectionOnPort, heartbeat, join, leave, ofMember, range } from '../../helpers/group-lab.ts';
import type { ScriptedConnection } from '../../helpers/lab.ts';

export const HEALTHY_HOST = '10.0.0.1';
export const RESTARTING_HOST = '10.0.0.2';
const CYCLE_SECONDS = 10;
const STAYS = 4;

/**
 * Two members of group "billing" with the client id "app". One restarts every 10 s, and the other is the first to rejoin each time. There
 * are 8 rebalances, and the capture ends in the last.
 */
export function restartsBesideNamesake(): ScriptedConnection[] {
  const rejoins = range(2 * STAYS - 1).map((index) => ({ ...ofMember('healthy', join(5 + 5 * index, 2 + index, 'healthy')), takes: 0.1 }));
  const healthy = { ...connectionOnPort('app', 0, heartbeat(0, 'healthy'), rejoins), client: `${HEALTHY_HOST}:40000` };

  const stays = range(STAYS).map((stay) => {
    const start = CYCLE_SECONDS * stay;
    const memberId = `restarting-${stay}`;
    return [
      stay === 0 ? heartbeat(0.5, memberId) : changed(join(start + 0.1, 2 * stay + 1, memberId), {}, { leader: 'healthy' }),
      leave(start + 4, memberId),
    ];
  });
  const unanswered = { ...ofMember('restarting', join(CYCLE_SECONDS * STAYS, 0)), response: null };
  const restarts = [...stays, [unanswered]].map((script, index) => ({
    ...connectionOnPort('app', index, script),
    client: `${RESTARTING_HOST}:${40_000 + index}`,
  }));
  return [healthy, ...restarts];
}
