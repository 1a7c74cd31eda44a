// Finds the processes that run tests outside strace, which follows only a command's descendants. These
// processes are the workers of a build daemon that was already running, and any other untraced process that has
// inherited a run's environment variables.
import {
  identifyProcess,
  isBuildDaemon,
  listPids,
  listProcessesSince,
  listSocketIds,
  listTcpSockets,
  readProcessArgs,
} from '@corral/kit';
import type { ProcessIdentity, SocketAddress } from '@corral/kit';
import type { ConnectTracer } from './connect-tracer.js';
import { isLocal, listRunProcesses } from './sockets.js';

export class UntracedProcesses {
  readonly #tracer: ConnectTracer;
  /** The untraced build daemons, by the ports on which they listen. */
  #daemonsByPort = new Map<number, ProcessIdentity>();
  /** The untraced build daemons to which a run has connected, by PID. */
  readonly #usedDaemons = new Map<number, ProcessIdentity>();
  #wasSeen = false;

  constructor(tracer: ConnectTracer) {
    this.#tracer = tracer;
  }

  /** Whether any test may have run outside strace since the last `reset`. */
  get wasSeen(): boolean {
    return this.#wasSeen;
  }

  /** Forgets the untraced processes that earlier runs have used. Call this while no run is in progress. */
  reset(): void {
    this.#usedDaemons.clear();
    this.#wasSeen = false;
  }

  /** Finds the untraced build daemons, and the ports on which they listen. Call this before a run. */
  findDaemons(): void {
    const daemons = listPids()
      .filter((pid) => isBuildDaemon({ args: readProcessArgs(pid) ?? [] }))
      .map(identifyProcess)
      .filter((daemon) => this.#tracer.misses(daemon));
    const listeners = daemons.length === 0 ? [] : [...listTcpSockets({ onlyListening: true })];
    this.#daemonsByPort = new Map(
      daemons.flatMap((daemon) => {
        const ids = new Set<string | undefined>(listSocketIds(daemon.pid));
        return listeners.filter(({ id }) => ids.has(id)).map(({ local }) => [local.port, daemon]);
      }),
    );
  }

  /**
   * Records that a traced process has connected to this address. If an untraced build daemon listens there, the
   * daemon counts as running tests from now on. Daemons that no run connects to are ignored.
   */
  recordConnection({ host, port }: SocketAddress): void {
    const daemon = this.#daemonsByPort.get(port);
    if (daemon === undefined || !isLocal(host)) return;
    this.#usedDaemons.set(daemon.pid, daemon);
    this.#wasSeen = true;
  }

  /**
   * Sets `wasSeen` if any process of a run is untraced. That happens if an unrecognized daemon has started the
   * process, or if the process is older than the tracer.
   */
  inspectRuns(): void {
    this.#wasSeen ||= listRunProcesses().some((entry) => this.#tracer.misses(entry));
  }

  /**
   * Lists the build daemons that the runs use, and their descendants. These processes may lack the environment
   * variables that mark a run's processes.
   */
  listDaemonPids(): readonly number[] {
    return [...this.#usedDaemons.values()].flatMap(({ pid, startTime }) => {
      const entries = listProcessesSince(startTime);
      const treePids = new Set([pid]);
      for (const treePid of treePids)
        for (const entry of entries) if (entry.parentPid === treePid) treePids.add(entry.pid);
      return [...treePids];
    });
  }
}
