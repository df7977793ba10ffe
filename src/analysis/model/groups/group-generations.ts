import { MAX_GROUP_MEMBERS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { Store } from '../memory/bounded.ts';
import { NO_GENERATION } from './members.ts';

/** The highest generation that a coordinator showed for a group. */
interface Generation {
  readonly generation: number;
  readonly since: PacketPosition;
  /** The generation was first seen in the response to a new member's join. */
  readonly isByJoin: boolean;
}

/** The highest generation of each group. The epochs of the newer group protocols (KIP-848) count as generations. */
export class GroupGenerations extends Store {
  /** By coordinator and group. */
  readonly #generations = this.map<string, Generation>('groups', MAX_GROUP_MEMBERS);

  record({ server, answeredAt }: RequestInfo, groupId: string, generation: number, isByJoin: boolean): void {
    const key = `${server} ${groupId}`;
    const highestGeneration = this.#generations.get(key)?.generation ?? NO_GENERATION;
    if (generation > highestGeneration) this.#generations.set(key, { generation, since: answeredAt, isByJoin });
  }

  /** Whether the group had this generation before a request was sent; null if its coordinator showed no generation so far. */
  hadGeneration({ server, sentAt }: RequestInfo, groupId: string, generation: number): boolean | null {
    const highest = this.#generations.get(`${server} ${groupId}`);
    if (highest === undefined) return null;
    return highest.generation === generation && isAfter(sentAt, highest.since);
  }

  /** Whether a join got a generation that the group already had, instead of beginning a new one. */
  existedBeforeJoin(join: RequestInfo, groupId: string, generation: number): boolean {
    const highest = this.#generations.get(`${join.server} ${groupId}`);
    if (highest?.generation !== generation) return false;

    // The generation existed if another member's join began it, or if it was seen before this join was sent. Otherwise this join may have
    // begun it, and another member's heartbeat was merely answered first.
    return highest.isByJoin || isAfter(join.sentAt, highest.since);
  }
}
