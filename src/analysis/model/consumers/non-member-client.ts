/** What a client that isn't a member of a group did to that group, such as an admin tool that resets offsets. */
export interface NonMemberClient {
  /** It asked for a description of the group, as admin tools do. */
  hasDescribedGroup: boolean;
  /** The connection of its latest commit. */
  lastCommitEndpoint: string | null;
  /** It committed more than once on the same connection. */
  commitsRepeatedly: boolean;
  /** How its first commit moved the offsets. */
  firstMove: OffsetMove | null;
}

/** How a commit moved the offsets that were known before. */
export interface OffsetMove {
  readonly partitions: number;
  /** The old and the new offset of its last partition. */
  readonly from: number;
  readonly to: number;
  /** The distances in each direction, summed over all partitions. */
  readonly forward: number;
  readonly back: number;
}

const NO_MOVE: OffsetMove = { partitions: 0, from: 0, to: 0, forward: 0, back: 0 };

export function newNonMemberClient(): NonMemberClient {
  return { hasDescribedGroup: false, lastCommitEndpoint: null, commitsRepeatedly: false, firstMove: null };
}

/** Adds one partition, whose committed offset went from `from` to `to`. */
export function addToMove(move: OffsetMove | null, from: number, to: number): OffsetMove {
  const soFar = move ?? NO_MOVE;
  return {
    partitions: soFar.partitions + 1,
    from,
    to,
    forward: soFar.forward + Math.max(0, to - from),
    back: soFar.back + Math.max(0, from - to),
  };
}
