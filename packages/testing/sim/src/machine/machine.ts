// A simulated machine with a disk, a clock and at most one member process. It runs the real member
// code, including startup and shutdown (kv-raft's member-lifecycle.ts), but without sockets or
// command-line flags.
import { silentLogger } from '@corral/kit';
import type { Prng } from '@corral/kit';
import {
  BcryptHasher,
  MemberLifecycle,
  createMember,
  openMember,
  createV3Components,
  readV3Settings,
} from '@corral/kv-raft/parts';
import type {
  App,
  Backend,
  DataDirOptions,
  EtcdServer,
  NewMember,
  PeerAddress,
  RecoveredState,
  Storage,
  TransportEvents,
  V3Machine,
} from '@corral/kv-raft/parts';
import { RaftNode } from '@corral/raft';
import type { Message, NodeId, Ready } from '@corral/raft';
import type { RaftChecker, CheckResults, MemberView } from '@corral/raft/testing';
import type { TraceRecorder } from '@corral/raft/trace';
import { SimDisk } from '../disk/disk.js';
import { DurabilityTracker, checkRecoveredTail } from '../checkers/durability-tracker.js';
import type { LogTail } from '../checkers/durability-tracker.js';
import type { StoreChecker } from '../checkers/store-checker.js';
import type { V3Checker } from '../checkers/v3-checker.js';
import type { Network } from '../network/network.js';
import { electionTimeoutMs } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import type { EventLoop } from '../time/event-loop.js';
import { randomClock } from '../time/process.js';
import type { ClockState, SimProcess } from '../time/process.js';
import { SimTransport } from './transport.js';

/** How long a stopping member may take to finish its in-flight requests. */
const stopGraceMs = 5_000;

/**
 * The state that all parts of a simulation share: virtual time, randomness, settings, the network
 * and the machines.
 */
export interface SimContext {
  readonly options: SimOptions;
  readonly prng: Prng;
  readonly loop: EventLoop;
  readonly network: Network;
  readonly verdicts: CheckResults;
  /** Set only when a run is repeated to explain it. */
  readonly recorder: TraceRecorder | undefined;
  readonly machines: readonly Machine[];
  /** The leader with the highest term, or undefined if there is none. */
  readonly leader: Machine | undefined;
  machine(host: string): Machine;
  schedule(delayMs: number, run: () => void): void;
  sleep(ms: number): Promise<void>;
  spawn(clockState: ClockState): SimProcess;
  /** Returns a number that is unique within the simulation. */
  nextId(): number;
  log(text: string): void;
  stepClock(machine: Machine, deltaMs: number): void;
}

/**
 * What a `Machine` needs from the simulation: the invariant checkers, and callbacks for when its
 * member fails or is removed.
 */
export interface MachineSupervisor extends SimContext {
  readonly checkers: { readonly raft: RaftChecker; readonly store: StoreChecker };
  /** The v3 workload, if it is enabled. */
  readonly v3: { readonly checker: V3Checker } | undefined;
  /** The machine's name for each member ID that has been started. */
  readonly hosts: Map<NodeId, string>;
  onStartFailed(machine: Machine, error: unknown): void;
  /** Called when the server reports a fatal error and exits. */
  onFatal(machine: Machine, error: unknown): void;
  onRemoved(machine: Machine, process: SimProcess): void;
}

type MemberSpec = {
  readonly id: NodeId;
  readonly initialState: NewMember;
  readonly seedPeers: readonly PeerAddress[];
};

const dataDir = '/data';
/** The default v3 settings, except that large transactions are allowed. */
const v3Settings = readV3Settings((name) => (name === 'max-txn-ops' ? '10000' : ''));

type RaftNodeObservers = {
  readonly checker: RaftChecker;
  readonly view: MemberView;
  readonly recorder: TraceRecorder | undefined;
};

/** The real `RaftNode`, extended to record a trace and pass every `Ready` to the invariant checker. */
class CheckedRaftNode extends RaftNode {
  readonly #checker: RaftChecker;
  readonly #view: MemberView;
  readonly #recorder: TraceRecorder | undefined;

  constructor(
    { checker, view, recorder }: RaftNodeObservers,
    ...args: ConstructorParameters<typeof RaftNode>
  ) {
    super(...args);
    this.#checker = checker;
    this.#view = view;
    this.#recorder = recorder;
    recorder?.observe(view.id, this, args[1].entries);
  }

  override step(message: Message): void {
    this.#recorder?.received(message);
    super.step(message);
  }

  override ready(): Ready {
    const ready = super.ready();
    this.#recorder?.readied(this.#view.id, this, ready);
    this.#checker.readied(this.#view, this, ready);
    return ready;
  }
}

export class Machine {
  readonly host: string;
  readonly disk: SimDisk;
  readonly clockState: ClockState;
  memberSpec: MemberSpec | undefined;
  process: SimProcess | undefined;
  server: EtcdServer | undefined;
  /** The HTTP handlers. Defined only while the member is serving. */
  app: App | undefined;
  /** The v3 state machine, if the member has v3 enabled. */
  v3: V3Machine | undefined;
  serving = false;
  view: MemberView | undefined;
  core: RaftNode | undefined;
  /** Whether the member's files were corrupted, in which case it may fail to start. */
  damaged = false;
  /** Whether the disk was wiped and the member restarts under its old ID anyway. */
  lostData = false;
  /** Whether the member cannot start again, so that the operator has to replace it. */
  needsReplacement = false;
  /**
   * Incremented whenever non-quorum reads from this machine may return older data than before:
   * - after a power failure
   * - when a new member replaces the old one
   * - when the member starts serving before applying its whole log, because no leader confirmed the
   *   last entries within an election timeout
   */
  readEpoch = 0;
  /** Whether the last fault powered the machine off. Connections to it then time out instead of being refused. */
  isOff = false;
  stopping = false;
  /** When a message was last received from each other member. */
  readonly lastHeardAt = new Map<NodeId, number>();
  readonly #sim: MachineSupervisor;
  readonly #prng: Prng;
  #transport: SimTransport | undefined;
  #lifecycle: MemberLifecycle | undefined;
  #durability = new DurabilityTracker();
  /**
   * The possible ends of the log that the previous process left on disk. The next process must
   * recover one of them.
   */
  #expectedTails: readonly LogTail[] | undefined;
  #startCount = 0;

  constructor(sim: MachineSupervisor, host: string) {
    this.#sim = sim;
    this.host = host;
    this.#prng = sim.prng.fork(`machine ${host}`);
    this.disk = new SimDisk(sim.prng.fork(`disk ${host}`), sim.options.disk);
    this.clockState = randomClock(this.#prng, sim.options.clockSpread);
  }

  get backend(): Backend | undefined {
    return this.serving ? this.server?.backend : undefined;
  }

  get isLeader(): boolean {
    return this.core?.role === 'leader' && this.process?.paused === false;
  }

  /**
   * Whether all peers know that this member has run before. They do once they have stored the log
   * entry in which it published its URLs.
   */
  get isKnownToPeers(): boolean {
    const { index = Infinity, term = 0 } =
      this.#durability.publications.get(this.memberSpec?.id ?? '') ?? {};
    const isCommitted = index <= (this.core?.commit ?? 0);
    return (
      isCommitted && this.#sim.machines.every((machine) => machine.#durability.holds(index, term))
    );
  }

  /** The log tails that a crash could leave right now. */
  get possibleTails(): readonly LogTail[] {
    return this.#durability.possibleTails();
  }

  /**
   * The result of connecting to this machine: the member's transport, `refused`, or `silent` (the
   * attempt times out).
   */
  get listener(): SimTransport | 'refused' | 'silent' {
    const { process } = this;
    if (process === undefined) return this.isOff ? 'silent' : 'refused';
    return process.paused || this.#transport === undefined ? 'silent' : this.#transport;
  }

  start(): void {
    const { memberSpec: spec } = this;
    if (this.process !== undefined || spec === undefined || this.needsReplacement) return;
    this.#startCount += 1;
    this.disk.hadIoError = false;
    this.disk.ranOutOfSpace = false;
    this.#sim.hosts.set(spec.id, this.host);
    this.#sim.log(`${this.host} starts`);
    const process = this.#sim.spawn(this.clockState);
    this.process = process;
    this.#run(process, spec).catch((error: unknown) => {
      if (process.alive) this.#sim.onStartFailed(this, error);
    });
  }

  /**
   * Stops the member gracefully, as with SIGTERM, and calls `onStopped` once it has exited. Does
   * nothing if the member is not serving or is already stopping.
   */
  stop(onStopped: () => void): void {
    const { process } = this;
    const lifecycle = this.#lifecycle;
    if (process === undefined || lifecycle === undefined || !this.serving || this.stopping) return;
    this.stopping = true;
    process.after(0, () => {
      void lifecycle.stop(stopGraceMs).then(() => {
        if (!process.alive) return;
        this.#sim.log(`${this.host} has stopped`);
        this.kill('process');
        onStopped();
      });
    });
  }

  /** Kills the process. With `power`, the disk's unsynced data may also be lost. */
  kill(mode: 'process' | 'power'): void {
    const { process } = this;
    if (process !== undefined) {
      process.kill();
      this.#sim.recorder?.stopped(this.host);
      this.#sim.network.onProcessExit(process, mode === 'process');
      if (this.view !== undefined) this.#expectedTails = this.#durability.possibleTails();
    }
    if (mode === 'power') {
      this.readEpoch += 1;
      this.disk.crash();
    }
    this.process = undefined;
    this.server = undefined;
    this.#lifecycle = undefined;
    this.#transport = undefined;
    this.view = undefined;
    this.core = undefined;
    this.app = undefined;
    this.serving = false;
    this.stopping = false;
  }

  /** Removes the member from the machine and wipes its disk. */
  retire(): void {
    this.kill('process');
    this.disk.wipe();
    this.readEpoch += 1;
    this.memberSpec = undefined;
    this.damaged = false;
    this.lostData = false;
    this.needsReplacement = false;
    this.#expectedTails = undefined;
    this.#durability = new DurabilityTracker();
  }

  async #run(process: SimProcess, spec: MemberSpec): Promise<void> {
    const { options, checkers, recorder } = this.#sim;
    const { recovered, storage } = await this.#openDisk(process, spec);
    const view = this.#checkRecovery(spec.id, recovered);
    const v3 = this.#prepareV3(process);
    const lifecycle = new MemberLifecycle({
      server: {
        v3: v3?.machine,
        name: this.host,
        advertiseClientUrls: [`http://${this.host}:2379`],
        recovered,
        seedPeers: spec.seedPeers,
        storage: this.#durability.wrap(storage),
        makeTransport: (events) => {
          this.#transport = this.#createTransport({
            process,
            self: spec.id,
            storage,
            view,
            events,
          });
          return this.#transport;
        },
        raft: { ...options.raft, random: this.#prng.fork(`election ${this.#startCount}`) },
        makeCore: (...args) => {
          this.core = new CheckedRaftNode({ checker: checkers.raft, view, recorder }, ...args);
          return this.core;
        },
        tickMs: options.tickMs,
        snapshotCount: options.snapshotCount,
        keptEntries: options.keptEntries,
        strictReconfigCheck: true,
        quorumRead: options.quorumRead,
        failover: options.failover,
        session: this.#sim.nextId() * 2 ** 20,
        clock: process,
        logger: silentLogger,
        setLogLevel: () => undefined,
        defer: process.defer,
        onFatal: (error) => this.#sim.onFatal(this, error),
        onRemoved: () => this.#sim.onRemoved(this, process),
      },
      makeV3: v3?.makeApi,
      app: { logger: silentLogger, corsOrigins: [], commandLine: [], defer: process.defer },
    });
    const { server } = lifecycle;
    this.#lifecycle = lifecycle;
    this.server = server;
    checkers.store.follow(spec.id, server.backend.store);
    if (v3 !== undefined) this.#sim.v3?.checker.follow(spec.id, v3.machine.store);
    await lifecycle.start();
    const lastIndex = recovered.entries.at(-1)?.index ?? 0;
    if (server.backend.raft.appliedIndex < lastIndex) this.readEpoch += 1;
    this.app = lifecycle.app;
    this.serving = true;
  }

  async #openDisk(process: SimProcess, spec: MemberSpec): ReturnType<typeof openMember> {
    const { segmentBytes, reserveBytes } = this.#sim.options;
    const dir: DataDirOptions = {
      dataDir,
      clock: process,
      logger: silentLogger,
      pid: 1,
      segmentBytes,
      reserveBytes,
      maxSnapshots: 2,
      maxWals: 1,
      fs: this.disk.mount(process),
    };
    if (this.disk.node(`${dataDir}/member`) === undefined) {
      this.#expectedTails = undefined;
      this.#durability = new DurabilityTracker();
      await createMember(dir, spec.initialState);
    }
    return openMember(dir, () => undefined);
  }

  /**
   * Checks that the member recovered everything that was durable, and registers the new process
   * with the Raft checker.
   */
  #checkRecovery(id: NodeId, recovered: RecoveredState): MemberView {
    const { checkers, verdicts } = this.#sim;
    this.#durability.reset(recovered);
    const recoveredLog = { ...recovered, snapshot: recovered.snapshot?.meta };
    if (this.#expectedTails !== undefined)
      checkRecoveredTail(verdicts, id, recoveredLog, this.#expectedTails);
    // After a disk wipe, use `wouldStart`, which keeps the checker's record of this member. A
    // leader may still rely on the entries that the member acknowledged before.
    this.view = checkers.raft[this.lostData ? 'wouldStart' : 'started'](
      id,
      this.#durability,
      recoveredLog,
    );
    return this.view;
  }

  /**
   * Creates the v3 components if the run uses the v3 API. Membership faults also need them, because
   * only members with v3 enabled support learners.
   */
  #prepareV3(process: SimProcess): ReturnType<typeof createV3Components> | undefined {
    const { options } = this.#sim;
    const isEnabled = options.v3 === true || options.everyMs.membership !== undefined;
    const v3 = !isEnabled
      ? undefined
      : createV3Components({
          settings: v3Settings,
          electionMs: electionTimeoutMs(options),
          // The hasher starts no worker thread until a password is set.
          hasher: new BcryptHasher(),
          clock: process,
          prng: this.#prng.fork(`leases ${this.#startCount}`),
          logger: silentLogger,
          defer: process.defer,
        });
    this.v3 = v3?.machine;
    return v3;
  }

  #createTransport(member: {
    readonly process: SimProcess;
    readonly self: NodeId;
    readonly storage: Storage;
    readonly view: MemberView;
    readonly events: TransportEvents;
  }): SimTransport {
    const { process, self, storage, view, events } = member;
    const { checkers, network, options, verdicts } = this.#sim;
    return new SimTransport({
      self,
      host: this.host,
      process,
      network,
      events,
      snapshots: {
        read: (meta) => storage.readSnapshot(meta),
        create: (meta) => storage.createSnapshot(meta),
      },
      listener: (host) => this.#sim.machine(host).listener,
      timeoutMs: electionTimeoutMs(options),
      onSend: (message) => {
        const isVote = message.kind === 'voteReply' && message.granted && !message.preVote;
        const invariant = 'a member that lost its data does not vote';
        verdicts.expect(!isVote || !this.lostData, invariant, () => self);
        this.#sim.recorder?.sent(message);
        checkers.raft.sent(view, message);
      },
      onReceive: (from) => this.lastHeardAt.set(from, this.#sim.loop.now),
    });
  }
}
