// Finds and ends all processes that one run of a command has started, including those that have
// left its session or lost their parent. Each run has an ID, which its processes inherit in two ways:
// - in an environment variable
// - on Linux, as the value of RLIMIT_LOCKS, which is not enforced. This mark survives an empty
//   environment, and servers such as Redis and nginx that overwrite theirs with a process title.
// An ID starts with the identity of its owner, the process that started the run. So another process
// can end the runs of a killed owner without any record of them.
import { spawnSync } from 'node:child_process';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { findTool, isExecutable } from '../machine/programs.js';
import { systemClock } from '../seams/clock.js';
import { currentSystem } from '../system/current-system.js';
import { isAnyRunning } from '../system/liveness.js';
import type { ProcessEntry, ProcessIdentity } from '../system/operating-system.js';
import { identifyProcess, signalProcesses } from './process-table.js';
import { isSessionProgram } from './session-programs.js';
import { isSharedDaemon } from './shared-daemons.js';

type Environment = Readonly<Record<string, string | undefined>>;
/** The command's session, or also the processes that carry the run's ID. */
type Scope = 'session' | 'run';

/** Holds several IDs, separated by commas, if runs are nested. */
const runIdsVariable = 'CORRAL_RUN_IDS';
const runIdPrefix = '7';
/** The time between SIGTERM and SIGKILL. */
export const terminationGraceMs = 2_000;
/** A process that is blocked in the kernel may outlast SIGKILL. */
const killTimeoutMs = 5_000;

let runCount = 0;
let limitTool: { readonly path: string | undefined } | undefined;

export class RunProcesses {
  readonly #owner: ProcessIdentity;
  /** The ID of one run, or the prefix that the IDs of all the owner's runs share. */
  readonly #id: string;
  #sessionLeader: ProcessIdentity | undefined;

  private constructor(owner: ProcessIdentity, id: string) {
    this.#owner = owner;
    this.#id = id;
  }

  /** Creates a run that this process owns. */
  static create(): RunProcesses {
    const owner = identifyProcess(process.pid);
    return new RunProcesses(owner, formatRunId(owner, toDigits(runCount++, 6)));
  }

  /** Covers all runs that `owner` has started. */
  static ownedBy(owner: ProcessIdentity): RunProcesses {
    return new RunProcesses(owner, formatRunId(owner));
  }

  /** Lists the processes of all runs on this machine, regardless of their owners. */
  static listAll(): readonly ProcessEntry[] {
    return new RunProcesses({ pid: process.pid, startTime: 0 }, runIdPrefix).list();
  }

  /** Returns the arguments and the environment with which to start the run's command. */
  mark(
    args: readonly string[],
    { cwd, env }: { readonly cwd: string; readonly env: Environment },
  ): { readonly args: readonly string[]; readonly env: Environment } {
    const limitArgs = [`--locks=${this.#id}:`, '--'];
    limitTool ??= { path: findLimitTool(limitArgs) };
    const { path } = limitTool;
    // A program that cannot start is spawned directly, so that the caller gets the system's error.
    const canSetLimit = path !== undefined && isExecutable(args[0] ?? '', cwd, env);
    return {
      args: canSetLimit ? [path, ...limitArgs, ...args] : args,
      env: { ...env, [runIdsVariable]: [env[runIdsVariable] ?? [], this.#id].flat().join(',') },
    };
  }

  /** Call this right after the command has been spawned in a session of its own. */
  addSession(pid: number): void {
    this.#sessionLeader = identifyProcess(pid);
  }

  /** Empty if the process table cannot be read. */
  list(): readonly ProcessEntry[] {
    return tryOrUndefined(() => this.listOrThrow()) ?? [];
  }

  listOrThrow(): readonly ProcessEntry[] {
    return this.#select('run');
  }

  /** Sends SIGTERM, without waiting. */
  terminate(): void {
    this.#signal('run', 'SIGTERM');
  }

  /** Sends SIGKILL, and waits until the processes are gone. */
  kill(): Promise<void> {
    return this.#killAll('run');
  }

  /** Like `kill`, but spares the processes that have detached from the command's session. */
  async killSession(): Promise<void> {
    await this.#killAll('session');
    this.#sessionLeader = undefined;
  }

  /** Sends SIGTERM, and kills what is still running after the grace period. Returns the processes that got SIGTERM. */
  async stop(): Promise<readonly ProcessEntry[]> {
    const signaled = this.#signal('run', 'SIGTERM');
    if (signaled.length === 0) return [];
    await waitForExit(signaled, systemClock.now() + terminationGraceMs);
    await this.kill();
    return signaled;
  }

  async #killAll(scope: Scope): Promise<void> {
    const deadline = systemClock.now() + killTimeoutMs;
    // Repeat, because a process may fork just before it is killed.
    while (systemClock.now() < deadline) {
      const signaled = this.#signal(scope, 'SIGKILL');
      if (signaled.length === 0) return;
      await waitForExit(signaled, deadline);
    }
  }

  /** Returns the processes that received the signal. */
  #signal(scope: Scope, signal: NodeJS.Signals): readonly ProcessEntry[] {
    const targets = tryOrUndefined(() => this.#select(scope));
    if (targets !== undefined) return signalProcesses(targets, signal);
    // Without a process table, only the command's process group can be reached.
    const leader = this.#sessionLeader;
    if (leader !== undefined) tryOrUndefined(() => process.kill(-leader.pid, signal));
    return [];
  }

  /** Selects the matching processes and their descendants, except for shared programs and theirs. */
  #select(scope: Scope): readonly ProcessEntry[] {
    const entries = currentSystem()
      .processes.listSince(this.#owner.startTime)
      .filter(({ pid }) => pid !== process.pid && pid !== this.#owner.pid);
    const entriesByPid = new Map(entries.map((entry) => [entry.pid, entry]));
    const sessionId = this.#findSessionId(entriesByPid);
    const matches = (entry: ProcessEntry): boolean =>
      entry.sessionId === sessionId || (scope === 'run' && this.#isMarked(entry));
    return entries.filter((entry) => {
      const lineage = new Set([entry]);
      for (const { parentPid, startTime } of lineage) {
        const parent = entriesByPid.get(parentPid);
        if (parent !== undefined && parent.startTime <= startTime) lineage.add(parent);
      }
      const chain = [...lineage];
      // Look for shared daemons only up to the oldest ancestor that belongs to the run, because the run's owner
      // may itself be a descendant of such a daemon.
      const runChain = chain.slice(0, chain.findLastIndex(matches) + 1);
      const isShared = (member: ProcessEntry): boolean =>
        member.pid !== this.#sessionLeader?.pid &&
        (isSharedDaemon(member) || isSessionProgram(member));
      return runChain.length > 0 && !runChain.some(isShared);
    });
  }

  #isMarked({ environment, fileLockLimit = '' }: ProcessEntry): boolean {
    const variable = environment.find((entry) => entry.startsWith(`${runIdsVariable}=`)) ?? '';
    const ids = [fileLockLimit, ...variable.slice(runIdsVariable.length + 1).split(',')];
    return ids.some((id) => id.startsWith(this.#id));
  }

  #findSessionId(entriesByPid: ReadonlyMap<number, ProcessEntry>): number | undefined {
    const leader = this.#sessionLeader;
    if (leader === undefined) return undefined;
    // Ignore the session if its leader's PID now belongs to a process with another start time. The PID can be
    // reused once the session is empty.
    const { startTime } = entriesByPid.get(leader.pid) ?? leader;
    return startTime === leader.startTime ? leader.pid : undefined;
  }
}

/** An ID has at most 19 digits, so that it can be stored as the value of a process's resource limit. */
function formatRunId({ pid, startTime }: ProcessIdentity, runNumber = ''): string {
  return `${runIdPrefix}${toDigits(pid, 7)}${toDigits(startTime, 5)}${runNumber}`;
}

function toDigits(value: number, count: number): string {
  return String(value).padStart(count, '0').slice(-count);
}

/** Returns the path of util-linux's prlimit, if it is installed and may set the limit. */
function findLimitTool(limitArgs: readonly string[]): string | undefined {
  const path = process.platform === 'linux' ? findTool('prlimit', undefined) : undefined;
  if (path === undefined) return undefined;
  const { status } = spawnSync(path, [...limitArgs, path, '--version'], { stdio: 'ignore' });
  return status === 0 ? path : undefined;
}

async function waitForExit(targets: readonly ProcessIdentity[], deadline: number): Promise<void> {
  const { processes } = currentSystem();
  while (isAnyRunning(processes, targets) && systemClock.now() < deadline)
    await systemClock.sleep(processes.pollIntervalMs);
}
