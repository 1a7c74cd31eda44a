// An in-memory `ProcessManager` that records starts and signals in order. Tests make a process exit
// explicitly, or script its exit in advance.
import type { NotifySocket } from '../src/processes/notify-socket.js';
import type { ProcessInfo } from '../src/processes/process-table.js';
import type {
  ProcessExit,
  ProcessRequest,
  ProcessManager,
  StartedProcess,
} from '../src/processes/processes.js';

type FakeProcess = {
  readonly request: ProcessRequest;
  exit: (exit: ProcessExit) => void;
  alive: boolean;
};

export class FakeProcesses implements ProcessManager {
  /** "start PATH ARGS" and "SIGNAL PATH" events, in order. */
  readonly events: string[] = [];
  readonly #processes = new Map<number, FakeProcess>();
  readonly #scriptedExits = new Map<string, ProcessExit>();
  readonly #ignoringSigterm = new Set<string>();
  readonly #children = new Map<string, readonly string[]>();
  readonly #sockets = new Map<string, (text: string) => void>();
  #nextPid = 1000;

  exitOnStart(path: string, exit: Partial<ProcessExit>): void {
    this.#scriptedExits.set(path, {
      code: exit.signal === undefined ? 0 : null,
      signal: null,
      ...exit,
    });
  }

  ignoreSigterm(path: string): void {
    this.#ignoringSigterm.add(path);
  }

  /** Makes the program at `path` spawn `children`, each in a new process group, and then exit. */
  forkOnStart(path: string, ...children: readonly string[]): void {
    this.#children.set(path, children);
    this.exitOnStart(path, {});
  }

  start(request: ProcessRequest): StartedProcess {
    const pid = this.#nextPid++;
    this.events.push(['start', request.file, ...request.words].join(' '));
    let resolveExit: (exit: ProcessExit) => void = () => undefined;
    const exited = new Promise<ProcessExit>((resolve) => {
      resolveExit = resolve;
    });
    const fake: FakeProcess = {
      request,
      alive: true,
      exit(exit) {
        fake.alive = false;
        resolveExit(exit);
      },
    };
    this.#processes.set(pid, fake);
    for (const file of this.#children.get(request.file) ?? []) {
      this.start({ ...request, file, words: [] });
    }
    const scriptedExit = this.#scriptedExits.get(request.file);
    if (scriptedExit !== undefined) fake.exit(scriptedExit);
    return { pid, exited };
  }

  /** Makes the running process of `path` spawn `file` in a new process group. */
  spawnChild(path: string, file: string): void {
    this.start({ ...this.#findRunning(path).request, file, words: [] });
  }

  signalGroup(group: number, signal: NodeJS.Signals): void {
    const fake = this.#processes.get(group);
    if (fake?.alive !== true || signal === 'SIGCONT') return;
    this.events.push(`${signal} ${fake.request.file}`);
    if (signal === 'SIGSTOP') return;
    if (signal === 'SIGKILL' || !this.#ignoringSigterm.has(fake.request.file)) {
      fake.exit({ code: null, signal });
    }
  }

  signalProcess(pid: number, signal: NodeJS.Signals): void {
    this.signalGroup(pid, signal);
  }

  isGroupAlive(group: number): boolean {
    return this.#processes.get(group)?.alive === true;
  }

  isProcessAlive(pid: number): boolean {
    return this.isGroupAlive(pid);
  }

  processesOf(invocation: string): readonly ProcessInfo[] {
    return [...this.#processes]
      .filter(
        ([, { alive, request }]) => alive && request.environment['INVOCATION_ID'] === invocation,
      )
      .map(([pid]) => ({ pid, inside: pid, parent: 1, group: pid }));
  }

  listen(path: string, onNotification: (text: string) => void): Promise<NotifySocket> {
    this.#sockets.set(path, onNotification);
    return Promise.resolve({ close: () => void this.#sockets.delete(path) });
  }

  /** Sends an sd_notify(3) message from the running process of `path`. */
  notify(path: string, text: string): void {
    this.#sockets.get(this.#findRunning(path).request.environment['NOTIFY_SOCKET'] ?? '')?.(text);
  }

  get openSocketCount(): number {
    return this.#sockets.size;
  }

  pidOf(path: string): number {
    const running = this.#findRunning(path);
    return [...this.#processes].find(([, fake]) => fake === running)![0];
  }

  /** Makes the running process of `path` exit spontaneously. */
  exit(path: string, exit: Partial<ProcessExit>): void {
    this.#findRunning(path).exit({
      code: exit.signal === undefined ? 0 : null,
      signal: null,
      ...exit,
    });
  }

  /** Makes the running process of `path` write READY=1 to its pipe. */
  signalReady(path: string): void {
    this.#findRunning(path).request.onReady?.();
  }

  exitLatest(exit: Partial<ProcessExit>): void {
    [...this.#processes.values()].at(-1)?.exit({ code: null, signal: null, ...exit });
  }

  environmentOf(path: string): Readonly<Record<string, string>> {
    return [...this.#processes.values()].findLast(({ request }) => request.file === path)!.request
      .environment;
  }

  #findRunning(path: string): FakeProcess {
    const fake = [...this.#processes.values()].find(
      ({ request, alive }) => alive && request.file === path,
    );
    if (fake === undefined) throw new Error(`no ${path} runs`);
    return fake;
  }
}
