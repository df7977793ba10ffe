import { Application } from './application.ts';
import { AUTO_COMMIT_INTERVAL_SECONDS, type ClientModel, clientModels, METADATA_REFRESH_SECONDS } from './client-models.ts';
import type { Coordinator, Member } from './coordinator.ts';
import { Fetcher } from './fetcher.ts';
import { metadataOf } from './messages.ts';
import type { Connection } from './network.ts';
import type { Partition } from './partition.ts';
import type { World } from './world.ts';

/** A job polls for at least this long, as the recorded one did. */
const MIN_JOB_SECONDS = 6;

/** One process: a client library and its application. */
export class Consumer {
  readonly application: Application;
  readonly host: number;
  readonly #world: World;
  readonly #model: ClientModel;
  readonly #coordinator: Coordinator;
  #coordinatorConnection: Connection;
  readonly #fetcher: Fetcher;
  #member: Member | null = null;
  /** The membership that it gave up at a poll timeout, and will leave at its next poll. */
  #formerMember: Member | null = null;
  #isRunning = true;
  /** Why it must join at its next poll, in the Java client's words, which are empty for the first join. Null if it needn't join. */
  #joinReason: string | null = '';
  #lastPollAt: number;
  #lastHeartbeatAt = 0;
  #nextCommitAt: number;
  #nextMetadataAt: number;

  constructor(world: World, coordinator: Coordinator, host: number) {
    const { network, story, dice } = world;
    this.application = new Application(world);
    this.host = host;
    this.#world = world;
    this.#model = clientModels[story.client];
    this.#coordinator = coordinator;
    this.#coordinatorConnection = network.connect(host, `reader-${host}`, coordinator.broker);
    this.#fetcher = new Fetcher(world, network.connect(host, `reader-${host}`));

    this.#lastPollAt = network.now;
    this.#nextCommitAt = network.now + AUTO_COMMIT_INTERVAL_SECONDS;
    // The first consumers stand for ones that have run for long, so their next refresh may come at any time.
    this.#nextMetadataAt = network.now === 0 ? dice.between(1, METADATA_REFRESH_SECONDS) : network.now + METADATA_REFRESH_SECONDS;
    network.send(this.#fetcher.connection, metadataOf(story));
  }

  get assignment(): readonly Partition[] {
    return this.#member?.assignment ?? [];
  }

  tick(): void {
    if (!this.#isRunning) return;

    this.#refreshMetadataIfDue();
    if (this.application.finishBatchIfDue()) this.#commit();
    if (this.application.isPolling) this.#lastPollAt = this.#world.network.now;
    if (this.application.isPolling && this.#joinReason !== null) this.#join();
    if (this.#member && !this.#member.isJoining) this.#consume(this.#member);
  }

  /** Connects to the coordinator's new broker. Both clients do so even while the application hangs. */
  followCoordinator(): void {
    if (!this.#isRunning) return;

    const { network, story } = this.#world;
    const member = this.#member;
    if (member && story.move?.isAnnounced) this.#coordinator.redirect(member);
    network.close(this.#coordinatorConnection, story.move?.isAnnounced ? 'client' : 'server');
    this.#coordinatorConnection = network.connect(this.host, this.#coordinatorConnection.clientId, this.#coordinator.broker);
    if (member === null) return;

    member.connection = this.#coordinatorConnection;
    if (member.isJoining) this.#coordinator.rejoin(member, null);
  }

  /** Commits, leaves and exits. A process that is stuck in its work or in a rebalance is killed instead. */
  close(): void {
    if (this.application.isPolling && this.#member && !this.#member.isJoining) {
      this.#commit();
      this.#leave(this.#member, 'the consumer is being closed');
      this.#fetcher.closeSession();
    }
    this.kill();
  }

  /** The kernel closes the connections. The coordinator keeps the member until its session expires. */
  kill(): void {
    if (!this.#isRunning) return;

    this.vanish();
    this.#world.network.close(this.#coordinatorConnection);
    this.#world.network.close(this.#fetcher.connection);
  }

  /** Stops without closing its connections. */
  vanish(): void {
    if (this.#member) this.#member.isJoining = false;
    this.#member = null;
    this.#isRunning = false;
  }

  #consume(member: Member): void {
    const { network, story } = this.#world;
    if (network.now - this.#lastPollAt >= story.members.pollIntervalSeconds) {
      this.#timeOut(member);
      return;
    }
    if (this.#isJobDone(member)) {
      this.close();
      return;
    }

    this.#heartbeatIfDue(member);
    if (!this.application.isPolling && !this.#model.worksInBackground) return;

    const commitsAfterBatch = story.workload.kind === 'batches' || story.workload.kind === 'handler';
    if (!commitsAfterBatch && network.now >= this.#nextCommitAt) this.#commit();
    if (this.#joinReason === null) this.#fetcher.fetch(member.assignment, this.application);
    this.application.process(member.assignment);
  }

  #timeOut(member: Member): void {
    const reason = 'consumer poll timeout has expired.';
    if (this.#world.story.members.protocol === 'classic') {
      this.#leave(member, reason);
    } else if (this.#model.leavesLate) {
      this.#formerMember = member;
      this.#forgetMembership();
    } else if (this.#isHeartbeatDue(member)) {
      this.#leave(member, reason);
    }
  }

  #isJobDone({ assignment, assignedAt }: Member): boolean {
    const { network, story } = this.#world;
    if (story.workload.kind !== 'job' || network.now < assignedAt + MIN_JOB_SECONDS) return false;
    return assignment.every(({ position, logEnd }) => position === logEnd);
  }

  #isHeartbeatDue({ assignedAt }: Member): boolean {
    return this.#world.network.now >= Math.max(this.#lastHeartbeatAt, assignedAt) + this.#coordinator.heartbeatSeconds;
  }

  #heartbeatIfDue(member: Member): void {
    if (!this.#isHeartbeatDue(member)) return;

    this.#lastHeartbeatAt = this.#world.network.now;
    const mustRejoin = this.#coordinator.heartbeat(member);
    if (mustRejoin) this.#joinReason = 'group is already rebalancing';
  }

  #refreshMetadataIfDue(): void {
    const { network, story } = this.#world;
    // While the application doesn't poll, the Java client relies on its heartbeat thread, which runs only in a member.
    const canSend = this.#model.worksInBackground || this.application.isPolling || this.#member !== null;
    if (!canSend || network.now < this.#nextMetadataAt) return;

    network.send(this.#fetcher.connection, metadataOf(story));
    this.#nextMetadataAt = network.now + METADATA_REFRESH_SECONDS;
  }

  #commit(): void {
    const { network, story } = this.#world;
    const { workload } = story;
    const step = workload.kind === 'files' ? workload.recordsPerFile : 1;
    const shortfall = this.application.takeCommitShortfall();
    const offsetOf = ({ position, committed }: Partition) => position - ((position - committed) % step) - shortfall;

    const partitions = this.assignment.filter((each) => this.#model.commitsUnchangedOffsets || offsetOf(each) !== each.committed);
    if (this.#member && partitions.length > 0) this.#coordinator.commit(this.#member, partitions, offsetOf);
    this.#nextCommitAt = network.now + (workload.kind === 'files' ? workload.everySeconds : AUTO_COMMIT_INTERVAL_SECONDS);
  }

  #join(): void {
    const reason = this.#model.givesReasons ? this.#joinReason : null;
    this.#joinReason = null;
    this.#commit();
    this.application.discardRecords();

    if (this.#formerMember) this.#coordinator.leave(this.#formerMember, null);
    this.#formerMember = null;

    if (this.#member) this.#coordinator.rejoin(this.#member, reason);
    else this.#member = this.#coordinator.joinAsNewMember(this.#coordinatorConnection, reason);
  }

  #leave(member: Member, reason: string): void {
    this.#coordinator.leave(member, this.#model.givesReasons ? reason : null);
    this.#forgetMembership();
  }

  #forgetMembership(): void {
    this.application.loseRecords();
    this.#member = null;
    this.#joinReason = 'consumer pro-actively leaving the group';
  }
}
