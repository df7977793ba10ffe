// Finds the secret of a TLS 1.3 connection whose handshake isn't in the capture, by testing the secrets of the key logs on a record.
//
// The basic search tests each secret once, with AES-GCM, on the connection's first record. That finds nearly all connections. The extended
// search covers ChaCha20, the handshake, KeyUpdates and later records. A connection without a secret goes through all of it, so it gets only a share of
// `MAX_TLS_KEY_TRIALS`, and can't use up the trials of the basic search.

import { MAX_TLS_KEY_TRIALS, MAX_TLS_SECRETS } from '../../limits.ts';
import type { TrafficKeys } from './aead-keys.ts';
import type { ConnectionSecrets, SecretStore } from './secret-store.ts';
import { type SecretTest, SecretTrials } from './secret-trials.ts';
import { type Epoch, type TlsSender, trafficSecret } from './session.ts';
import type { SearchProgress } from './tls-facts.ts';

const EXTENDED_SHARE = 1 / 8;
/** A search pauses after this many trials, about 30 ms, so that timers and signals are handled. */
const TRIALS_PER_PAUSE = 4096;

/**
 * How many KeyUpdates are tried, for key logs of up to so many connections. Java updates a key after 2^37 bytes (`jdk.tls.keyLimits`), so
 * even one is rare.
 */
const KEY_UPDATES = [
  { connections: 64, gcm: 256, chacha: 8 },
  { connections: 512, gcm: 32, chacha: 1 },
  { connections: 4096, gcm: 8, chacha: 0 },
  { connections: 32_768, gcm: 3, chacha: 0 },
  { connections: MAX_TLS_SECRETS, gcm: 1, chacha: 0 },
] as const;

/** The record numbers that are tried with ChaCha20 for each connection in the key logs, unless that exceeds one of the totals below. */
const CHACHA_NUMBERS = 1024;
const CHACHA_TOTAL_FOR_FIRST_RECORD = 1 << 22;
/** A direction's later records matter mainly if its first belonged to the handshake, and then their numbers are low. */
const CHACHA_TOTAL_FOR_LATER_RECORD = 1 << 18;
/** With a small key log, the search ends by trying higher numbers, up to this total. */
const CHACHA_TOTAL_FOR_SMALL_LOG = 1 << 19;
/** The record numbers that are tried with a ChaCha20 secret of the handshake, in which a side sends at most five messages. */
const CHACHA_HANDSHAKE_NUMBERS = 32;

export interface SearchRequest {
  /** Must not change until the search has ended. */
  readonly record: Uint8Array;
  /** Who may have sent it, the likelier one first. */
  readonly senders: readonly TlsSender[];
  /** The connection's client random, if its other direction has been found. */
  readonly random: string | null;
  /** No earlier record of the connection has failed. */
  readonly isFirst: boolean;
  /** No earlier record of this direction has failed. */
  readonly isFirstOfDirection: boolean;
  /** A hello was read, so the record probably belongs to the handshake. */
  readonly followsHello?: boolean;
}

export interface SecretMatch {
  /** At the record's sequence number. */
  readonly keys: TrafficKeys;
  readonly random: string;
  readonly sender: TlsSender;
  readonly epoch: Epoch;
}

export type SearchResult = SecretMatch | 'not-found' | 'limit-reached';

type KeyLogEntry = readonly [random: string, secrets: ConnectionSecrets];

/** A test, and the secrets to which it is applied. */
type EpochTest = readonly [epoch: Epoch, test: SecretTest];

/** The searches of one run. */
export class SecretSearch {
  /** Set this to end all searches without a result. */
  isCancelled = false;
  readonly #secrets: SecretStore;
  readonly #trials = new SecretTrials();
  readonly #basic: { trialsLeft: number };
  readonly #extended: { trialsLeft: number };
  #nextPause = TRIALS_PER_PAUSE;
  #found = 0;
  /** Replaced rather than changed, since paused searches iterate over it. */
  #candidates: readonly KeyLogEntry[] = [];
  #candidatesRevision = 0;

  constructor(secrets: SecretStore, maxTrials = MAX_TLS_KEY_TRIALS) {
    this.#secrets = secrets;
    this.#basic = { trialsLeft: maxTrials * (1 - EXTENDED_SHARE) };
    this.#extended = { trialsLeft: maxTrials * EXTENDED_SHARE };
  }

  get progress(): SearchProgress {
    return { trials: this.#trials.count, found: this.#found };
  }

  /** Yields whenever the caller should pause. */
  *find(request: SearchRequest): Generator<void, SearchResult> {
    const { random, senders, isFirst } = request;
    const candidates: readonly KeyLogEntry[] = random === null ? this.#allCandidates() : [[random, this.#secrets.of(random) ?? {}]];
    if (candidates.length === 0) return 'not-found';
    let budget = isFirst ? this.#basic : this.#extended;
    for (const test of this.#tests(request, candidates.length)) {
      for (const sender of senders) {
        const result = yield* this.#testAll(candidates, sender, test, budget);
        if (typeof result === 'object' && random === null) this.#onFound(result.random);
        if (result !== 'not-found') return result;
      }
      budget = this.#extended;
    }
    return 'not-found';
  }

  /** The likeliest first. */
  *#tests(request: SearchRequest, connections: number): Generator<EpochTest> {
    const { record, random, isFirst, isFirstOfDirection, followsHello } = request;
    const trials = this.#trials;
    const total = isFirstOfDirection ? CHACHA_TOTAL_FOR_FIRST_RECORD : CHACHA_TOTAL_FOR_LATER_RECORD;
    const numbers = Math.min(CHACHA_NUMBERS, Math.ceil(total / connections));
    if (followsHello) yield* this.#handshakeTests(record);
    yield ['application', trials.gcm(record, [0, 0])];
    yield ['application', trials.chacha(record, [0, 0], numbers)];
    if (followsHello) return;

    if (isFirst) yield* this.#handshakeTests(record);

    const updates = KEY_UPDATES.find((row) => connections <= row.connections);
    if ((!isFirst && random === null) || updates === undefined) return;
    yield ['application', trials.gcm(record, [1, updates.gcm])];
    yield ['application', trials.chacha(record, [1, updates.chacha], numbers)];
    const moreNumbers = Math.floor(CHACHA_TOTAL_FOR_SMALL_LOG / connections);
    if (moreNumbers > numbers) yield ['application', trials.chacha(record, [0, 0], moreNumbers)];
  }

  *#handshakeTests(record: Uint8Array): Generator<EpochTest> {
    yield ['handshake', this.#trials.gcm(record, [0, 0])];
    yield ['handshake', this.#trials.chacha(record, [0, 0], CHACHA_HANDSHAKE_NUMBERS)];
  }

  *#testAll(
    candidates: readonly KeyLogEntry[],
    sender: TlsSender,
    [epoch, test]: EpochTest,
    budget: { trialsLeft: number },
  ): Generator<void, SearchResult> {
    for (const [random, secrets] of candidates) {
      if (this.isCancelled) break;
      const secret = trafficSecret(secrets, sender, epoch);
      if (secret === undefined) continue;
      if (budget.trialsLeft <= 0) return 'limit-reached';
      const before = this.#trials.count;
      const keys = test(secret);
      budget.trialsLeft -= this.#trials.count - before;
      if (this.#trials.count >= this.#nextPause) {
        this.#nextPause = this.#trials.count + TRIALS_PER_PAUSE;
        yield;
      }
      if (keys !== null) return { keys, random, sender, epoch };
    }
    return 'not-found';
  }

  #allCandidates(): readonly KeyLogEntry[] {
    if (this.#candidatesRevision !== this.#secrets.revision) {
      this.#candidatesRevision = this.#secrets.revision;
      this.#candidates = this.#secrets.newestFirst().filter(([, each]) => each.CLIENT_TRAFFIC_SECRET_0 ?? each.SERVER_TRAFFIC_SECRET_0);
    }
    return this.#candidates;
  }

  /** Moves the connection's secrets to the end. They can fit again, since a capture at a proxy or NAT has the connection twice. */
  #onFound(random: string): void {
    this.#found++;
    const candidates = [...this.#candidates];
    const index = candidates.findIndex(([each]) => each === random);
    candidates.push(...candidates.splice(index, 1));
    this.#candidates = candidates;
  }
}
