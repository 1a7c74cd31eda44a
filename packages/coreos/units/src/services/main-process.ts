// Tracks a service's main process. Detects readiness according to Type=, identifies the main
// process of a forking service, and runs the watchdog. (systemd.service(5), Type=, PIDFile=,
// WatchdogSec=; sd_notify(3))
import { errorMessage } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';
import { readFileWithLimit } from '../files/size-limit.js';
import { resolveInRoot } from '../files/root-paths.js';
import { UnitError } from '../files/unit-file.js';
import type { ExecLine } from '../options/command-line.js';
import type { Service } from '../options/service.js';
import { notifyUnavailableReason, parseNotification } from '../processes/notify-socket.js';
import type { NotifySocket } from '../processes/notify-socket.js';
import type { ProcessInfo } from '../processes/process-table.js';
import type { ProcessExit, ProcessManager } from '../processes/processes.js';
import type { CommandBuilder } from './command-builder.js';
import { CommandFailedError, StartupProtocolError } from './command-errors.js';
import type { ServiceCommands } from './service-commands.js';
import type { ServiceProcesses } from './service-processes.js';

/** How often to check for a PID file that the program has not written yet. */
const pidFilePollMs = 100;

type MainProcessOptions = {
  readonly service: Service;
  readonly root: string;
  readonly builder: CommandBuilder;
  readonly commands: ServiceCommands;
  readonly processes: ServiceProcesses;
  readonly listen: ProcessManager['listen'];
  readonly clock: Clock;
  readonly onExit: (exit: ProcessExit) => void;
  /** Receives the service's STATUS= text. */
  readonly onStatus: (text: string) => void;
  /** Called when the service requests at least this much more time to start (EXTEND_TIMEOUT_USEC=). */
  readonly onExtendTimeout: (delayMs: number) => void;
  readonly onWatchdogTimeout: () => void;
};

export class MainProcess {
  readonly #options: MainProcessOptions;
  #socket: NotifySocket | undefined;
  #watchdog: Timer | undefined;
  #markReady = (): void => undefined;
  /**
   * Identifies the current start attempt, so that callbacks from an earlier attempt can be ignored.
   * Undefined after `close`.
   */
  #runToken: object | undefined;

  constructor(options: MainProcessOptions) {
    this.#options = options;
  }

  /** Opens the notify socket. Call this before the first command, because any command may send notifications. */
  async listen(invocationId: string): Promise<void> {
    const { service, root, builder, commands, listen } = this.#options;
    this.close();
    const runToken = {};
    this.#runToken = runToken;
    const [line] = service.execStart;
    if (!service.hasNotifySocket || line === undefined || builder.isCorralServer(line)) return;
    // If notify sockets are unavailable, run without one, unless the service needs it for readiness or a
    // watchdog.
    const needsSocket = service.type === 'notify' || service.watchdogMs > 0;
    if (!needsSocket && notifyUnavailableReason !== undefined) return;
    const path = `/run/systemd/notify.${invocationId.slice(0, 12)}`;
    let socket: NotifySocket;
    try {
      socket = await listen(resolveInRoot(root, path), (text) => this.#onNotification(text));
    } catch (cause) {
      throw new UnitError('E_UNIT_START', errorMessage(cause), { cause });
    }
    if (this.#runToken !== runToken) {
      socket.close();
      throw new Error('canceled');
    }
    this.#socket = socket;
    const watchdogMs = service.watchdogMs;
    commands.addEnvironment({
      NOTIFY_SOCKET: path,
      ...(watchdogMs === 0 ? {} : { WATCHDOG_USEC: String(watchdogMs * 1000) }),
    });
  }

  /** Starts the main process, and resolves when the service is up. `signal` aborts the wait for a PID file. */
  async start(line: ExecLine, signal: AbortSignal): Promise<void> {
    if (this.#options.service.type === 'forking') await this.#startForking(line, signal);
    else await this.#startDirectly(line);
    this.#armWatchdog();
  }

  /** Stops listening for notifications and cancels the watchdog. */
  close(): void {
    this.#watchdog?.cancel();
    this.#watchdog = undefined;
    this.#runToken = undefined;
    this.#socket?.close();
    this.#socket = undefined;
  }

  pause(): void {
    this.#watchdog?.cancel();
  }

  resume(): void {
    if (this.#watchdog !== undefined) this.#armWatchdog();
  }

  async #startDirectly(line: ExecLine): Promise<void> {
    const { service, builder, commands, processes, onExit } = this.#options;
    const ready = new Promise<'ready'>((resolve) => {
      this.#markReady = () => resolve('ready');
    });
    const markReady = (): void => this.#markReady();
    const isCorralServer = builder.isCorralServer(line);
    const {
      pid,
      exited,
      begun: programStarted,
    } = commands.spawn(line, isCorralServer ? markReady : undefined, {}, (text) =>
      this.#onNotification(text),
    );
    const reportFailure = (exit: ProcessExit): CommandFailedError => {
      commands.logExit(exit);
      return new CommandFailedError(line.path, exit);
    };
    processes.setMain({ pid, exited }, onExit);
    if (pid === undefined) throw reportFailure(await exited);
    if (!isCorralServer && service.type !== 'notify') {
      if (programStarted === undefined) markReady();
      else void programStarted.then(markReady);
    }
    const outcome = await Promise.race([ready, exited]);
    if (outcome !== 'ready') throw reportFailure(outcome);
  }

  async #startForking(line: ExecLine, signal: AbortSignal): Promise<void> {
    const { service, commands, processes, onExit } = this.#options;
    await commands.run(line);
    const main =
      service.pidFile === undefined ? this.#guessMain() : await this.#readPidFile(signal);
    // If the main process is unknown, the service stays active until all of its processes have exited.
    processes.setMain(main && processes.adopt(main), onExit);
    const runToken = this.#runToken;
    if (main !== undefined) return;
    void processes.allExited().then((exit) => {
      if (this.#runToken === runToken) onExit(exit);
    });
  }

  /**
   * Guesses the main process of a forking service that has no PID file. The guess succeeds if
   * exactly one process has a parent outside the service.
   */
  #guessMain(): ProcessInfo | undefined {
    const { service, processes } = this.#options;
    const running = processes.list();
    const roots = running.filter(({ parent }) => !running.some(({ pid }) => pid === parent));
    return service.guessMainPid && roots.length === 1 ? roots[0] : undefined;
  }

  async #readPidFile(signal: AbortSignal): Promise<ProcessInfo | undefined> {
    const { service, processes, builder, clock } = this.#options;
    const path = builder.expand(service.pidFile ?? '');
    // Give up only after two consecutive polls find no processes. A single poll can miss a parent
    // that exits just as it forks.
    for (let wasEmpty = false; ;) {
      const pid = readPid(builder.resolveForReading(path));
      const mainProcess = pid === undefined ? undefined : processes.find(pid);
      if (mainProcess !== undefined) return mainProcess;
      const { isEmpty } = processes;
      if (isEmpty && wasEmpty)
        throw new StartupProtocolError(`it exited without creating PIDFile=${path}`);
      wasEmpty = isEmpty;
      await clock.sleep(pidFilePollMs, { signal });
    }
  }

  #onNotification(text: string): void {
    const { processes, onExit, onStatus, onExtendTimeout } = this.#options;
    const notification = parseNotification(text);
    const status = notification.get('STATUS');
    if (status !== undefined) onStatus(status);
    const extensionUs = Number(notification.get('EXTEND_TIMEOUT_USEC'));
    if (Number.isSafeInteger(extensionUs)) onExtendTimeout(extensionUs / 1000);
    const mainPid = Number(notification.get('MAINPID') ?? NaN);
    const main = Number.isInteger(mainPid) ? processes.find(mainPid) : undefined;
    if (
      main !== undefined &&
      main.pid !== processes.program?.pid &&
      main.pid !== processes.mainPid
    ) {
      processes.setMain(processes.adopt(main), onExit);
    }
    if (notification.get('WATCHDOG') === '1') this.#armWatchdog();
    if (notification.get('WATCHDOG') === 'trigger') this.#options.onWatchdogTimeout();
    if (notification.get('READY') === '1') this.#markReady();
  }

  /** Restarts the watchdog timer. Called for every keep-alive. */
  #armWatchdog(): void {
    const { service, clock, onWatchdogTimeout } = this.#options;
    this.#watchdog?.cancel();
    if (service.watchdogMs === 0 || this.#socket === undefined) return;
    this.#watchdog = clock.setTimer(service.watchdogMs, onWatchdogTimeout);
  }
}

function readPid(hostPath: string): number | undefined {
  try {
    const text = readFileWithLimit(hostPath, hostPath).toString().trim();
    return /^\d+$/.test(text) ? Number(text) : undefined;
  } catch {
    return undefined;
  }
}
