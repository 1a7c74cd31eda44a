// One machine: a disk, clocks, and the life of a member on it. The member is the real one, and so is the
// way it starts and stops (member-lifecycle.ts of kv-raft); it has no sockets and no flags.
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
import { SimDisk } from '../disk/disk.js';
import { Durable, checkTail } from '../judges/durable.js';
import type { Tail } from '../judges/durable.js';
import type { StoreJudge } from '../judges/store-judge.js';
import type { V3Judge } from '../judges/v3-judge.js';
import type { Network } from '../network/network.js';
import { electionMsOf } from '../options/options.js';
import type { SimOptions } from '../options/options.js';
import type { Loop } from '../time/loop.js';
import { drawClock } from '../time/process.js';
import type { ClockState, SimProcess } from '../time/process.js';
import { ElectionStory } from './election-story.js';
import { SimTransport } from './transport.js';

/** A member that is told to stop answers what is in flight for so long. */
const stopGraceMs = 5_000;

/** What the parts of a world share: time, chance, settings, a network, and the machines on it. */
export interface Cluster {
  readonly options: SimOptions;
  readonly prng: Prng;
  readonly loop: Loop;
  readonly network: Network;
  readonly verdicts: CheckResults;
  readonly machines: readonly Machine[];
  /** The leader of the highest term, as far as anybody leads. */
  readonly leader: Machine | undefined;
  machine(host: string): Machine;
  later(delayMs: number, run: () => void): void;
  pause(ms: number): Promise<void>;
  /** A program begins on a machine with such clocks. */
  begins(clocks: ClockState): SimProcess;
  /** A number that nothing else has. */
  nextNumber(): number;
  tell(text: string): void;
}

/** Who judges a machine, and who starts it again. */
export interface Supervisor extends Cluster {
  readonly judge: { readonly raft: RaftChecker; readonly store: StoreJudge };
  /** The v3 API of the members, where they serve it. */
  readonly v3: { readonly judge: V3Judge } | undefined;
  failedToStart(machine: Machine, error: unknown): void;
  /** The server says that it cannot go on, and ends. */
  ended(machine: Machine, error: unknown): void;
  wasRemoved(machine: Machine, process: SimProcess): void;
}

/** The member that a machine shall run. */
export type Role = {
  readonly id: NodeId;
  readonly first: NewMember;
  readonly seedPeers: readonly PeerAddress[];
};

const dataDir = '/data';
/** Large transactions are allowed, else there is no flag. */
const v3Settings = readV3Settings((name) => (name === 'max-txn-ops' ? '10000' : ''));

type CoreWatch = {
  readonly judge: RaftChecker;
  readonly view: MemberView;
  readonly tell: (text: string) => void;
};

/** The real core; the judge sees all that it hands out. */
class WatchedCore extends RaftNode {
  readonly #judge: RaftChecker;
  readonly #view: MemberView;
  readonly #story: ElectionStory;

  constructor({ judge, view, tell }: CoreWatch, ...given: ConstructorParameters<typeof RaftNode>) {
    super(...given);
    this.#judge = judge;
    this.#view = view;
    this.#story = new ElectionStory(view.id, tell);
  }

  override step(message: Message): void {
    if (message.kind === 'voteRequest') this.#story.asked(this, message);
    super.step(message);
  }

  override ready(): Ready {
    const ready = super.ready();
    for (const message of ready.messages) this.#story.says(message);
    for (const message of ready.messagesAfterSave) this.#story.says(message);
    this.#judge.readied(this.#view, this, ready);
    return ready;
  }
}

export class Machine {
  readonly host: string;
  readonly disk: SimDisk;
  readonly clocks: ClockState;
  role: Role | undefined;
  process: SimProcess | undefined;
  server: EtcdServer | undefined;
  /** The HTTP handlers, while clients get answers. */
  app: App | undefined;
  /** The keys of the v3 API, where its member serves that. */
  v3: V3Machine | undefined;
  /** Clients get answers. */
  serving = false;
  view: MemberView | undefined;
  core: RaftNode | undefined;
  /** Something has happened to its files: it may refuse to start. */
  damaged = false;
  /** Its disk was emptied, and it comes back as if nothing had happened. */
  forgot = false;
  /** It will not start again: somebody has to replace its member. */
  broken = false;
  /**
   * How often plain reads may have gone back: when its power failed, when another member began on it, and
   * when it served without knowing what became of its last entries, because no leader had said so for an
   * election time-out.
   */
  setbacks = 0;
  /** The last fault took the machine with its program: then it is silent, and refuses nobody. */
  isOff = false;
  /** It was told to stop, and does so. */
  stopping = false;
  /** When it heard of each other member last. */
  readonly heardAt = new Map<NodeId, number>();
  readonly #world: Supervisor;
  readonly #prng: Prng;
  #transport: SimTransport | undefined;
  #life: MemberLifecycle | undefined;
  #durable = new Durable();
  /** What the last life may have left of its log. */
  #tails: readonly Tail[] | undefined;
  #lives = 0;

  constructor(world: Supervisor, host: string) {
    this.#world = world;
    this.host = host;
    this.#prng = world.prng.fork(`machine ${host}`);
    this.disk = new SimDisk(world.prng.fork(`disk ${host}`), world.options.disk);
    this.clocks = drawClock(this.#prng, world.options.clockSpread);
  }

  get backend(): Backend | undefined {
    return this.serving ? this.server?.backend : undefined;
  }

  get leads(): boolean {
    return this.core?.role === 'leader' && this.process?.paused === false;
  }

  /** All others hold the entry in which its member published its URLs, so they know that it has taken part. */
  get isKnown(): boolean {
    const { index = Infinity, term = 0 } =
      this.#durable.publications.get(this.role?.id ?? '') ?? {};
    const isCommitted = index <= (this.core?.commit ?? 0);
    return isCommitted && this.#world.machines.every((one) => one.#durable.holds(index, term));
  }

  /** What a crash may leave of its log now. */
  get possibleTails(): readonly Tail[] {
    return this.#durable.possibleTails();
  }

  /** What a dial meets. */
  get listener(): SimTransport | 'nobody' | 'silent' {
    const { process } = this;
    if (process === undefined) return this.isOff ? 'silent' : 'nobody';
    return process.paused || this.#transport === undefined ? 'silent' : this.#transport;
  }

  start(): void {
    const { role } = this;
    if (this.process !== undefined || role === undefined || this.broken) return;
    this.#lives += 1;
    this.disk.troubled = false;
    this.disk.lackedSpace = false;
    this.#world.tell(`${this.host} starts as ${role.id}`);
    const process = this.#world.begins(this.clocks);
    this.process = process;
    this.#run(process, role).catch((error: unknown) => {
      if (process.alive) this.#world.failedToStart(this, error);
    });
  }

  /** SIGTERM: the member hands over, answers what is in flight, and ends; then `ended` is called. */
  stop(ended: () => void): void {
    const { process } = this;
    const life = this.#life;
    if (process === undefined || life === undefined || !this.serving || this.stopping) return;
    this.stopping = true;
    process.after(0, () => {
      void life.stop(stopGraceMs).then(() => {
        if (!process.alive) return;
        this.#world.tell(`${this.host} has stopped`);
        this.kill('process');
        ended();
      });
    });
  }

  /** The program is gone; with `power` all that the disk had not synced is uncertain. */
  kill(how: 'process' | 'power'): void {
    const { process } = this;
    if (process !== undefined) {
      process.kill();
      this.#world.network.died(process, how === 'process');
      if (this.view !== undefined) this.#tails = this.#durable.possibleTails();
    }
    if (how === 'power') {
      this.setbacks += 1;
      this.disk.crash();
    }
    this.process = undefined;
    this.server = undefined;
    this.#life = undefined;
    this.#transport = undefined;
    this.view = undefined;
    this.core = undefined;
    this.app = undefined;
    this.serving = false;
    this.stopping = false;
  }

  /** The machine has no member any more, and an empty disk. */
  retire(): void {
    this.kill('process');
    this.disk.wipe();
    this.setbacks += 1;
    this.role = undefined;
    this.damaged = false;
    this.forgot = false;
    this.broken = false;
    this.#tails = undefined;
    this.#durable = new Durable();
  }

  async #run(process: SimProcess, role: Role): Promise<void> {
    const { options, judge, verdicts } = this.#world;
    const { recovered, storage } = await this.#openDisk(process, role);
    const view = this.#judgeStart(role.id, recovered);
    const v3 = this.#prepareV3(process);
    const life = new MemberLifecycle({
      server: {
        v3: v3?.machine,
        name: this.host,
        advertiseClientUrls: [`http://${this.host}:2379`],
        recovered,
        seedPeers: role.seedPeers,
        storage: this.#durable.watch(storage),
        makeTransport: (events) => {
          this.#transport = this.#connect({ process, self: role.id, storage, view, events });
          return this.#transport;
        },
        raft: { ...options.raft, random: this.#prng.fork(`election ${this.#lives}`) },
        makeCore: (...given) => {
          this.core = new WatchedCore({ judge: judge.raft, view, tell: verdicts.tell }, ...given);
          return this.core;
        },
        tickMs: options.tickMs,
        snapshotCount: options.snapshotCount,
        keptEntries: options.keptEntries,
        strictReconfigCheck: true,
        quorumRead: options.quorumRead,
        failover: options.failover,
        session: this.#world.nextNumber() * 2 ** 20,
        clock: process,
        logger: silentLogger,
        setLogLevel: () => undefined,
        defer: process.defer,
        onFatal: (error) => this.#world.ended(this, error),
        onRemoved: () => this.#world.wasRemoved(this, process),
      },
      makeV3: v3?.makeApi,
      app: { logger: silentLogger, corsOrigins: [], commandLine: [], defer: process.defer },
    });
    const { server } = life;
    this.#life = life;
    this.server = server;
    judge.store.follow(role.id, server.backend.store);
    if (v3 !== undefined) this.#world.v3?.judge.follow(role.id, v3.machine.store);
    await life.start();
    const lastIndex = recovered.entries.at(-1)?.index ?? 0;
    if (server.backend.raft.appliedIndex < lastIndex) this.setbacks += 1;
    this.app = life.app;
    this.serving = true;
  }

  /** What the disk holds of the member; an empty disk gets a new one. */
  async #openDisk(process: SimProcess, role: Role): ReturnType<typeof openMember> {
    const { segmentBytes, reserveBytes } = this.#world.options;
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
      this.#tails = undefined;
      this.#durable = new Durable();
      await createMember(dir, role.first);
    }
    return openMember(dir, () => undefined);
  }

  /** Compares what was found with what was promised; gives the judge's view of this life. */
  #judgeStart(id: NodeId, recovered: RecoveredState): MemberView {
    const { judge, verdicts } = this.#world;
    this.#durable.recovered(recovered);
    const found = { ...recovered, snapshot: recovered.snapshot?.meta };
    if (this.#tails !== undefined) checkTail(verdicts, id, found, this.#tails);
    // A leader may still count on what was acknowledged before the disk was emptied.
    this.view = judge.raft[this.forgot ? 'wouldStart' : 'started'](id, this.#durable, found);
    return this.view;
  }

  /** Learners come by the v3 API, which members have to know for them. */
  #prepareV3(process: SimProcess): ReturnType<typeof createV3Components> | undefined {
    const { options } = this.#world;
    const isServed = options.v3 === true || options.everyMs.membership !== undefined;
    const v3 = !isServed
      ? undefined
      : createV3Components({
          settings: v3Settings,
          electionMs: electionMsOf(options),
          // Starts no worker until somebody has a password.
          hasher: new BcryptHasher(),
          clock: process,
          prng: this.#prng.fork(`leases ${this.#lives}`),
          logger: silentLogger,
          defer: process.defer,
        });
    this.v3 = v3?.machine;
    return v3;
  }

  /** The member's way to the others; the judge sees all that it sends. */
  #connect(member: {
    readonly process: SimProcess;
    readonly self: NodeId;
    readonly storage: Storage;
    readonly view: MemberView;
    readonly events: TransportEvents;
  }): SimTransport {
    const { process, self, storage, view, events } = member;
    const { judge, network, options, verdicts } = this.#world;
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
      listener: (host) => this.#world.machine(host).listener,
      timeoutMs: electionMsOf(options),
      onSend: (message) => {
        const votes = message.kind === 'voteReply' && message.granted && !message.preVote;
        const rule = 'a member that lost its data does not vote';
        verdicts.expect(!votes || !this.forgot, rule, () => self);
        judge.raft.sent(view, message);
      },
      onHeard: (from) => this.heardAt.set(from, this.#world.loop.now),
    });
  }
}
