// Process setup for a member or a proxy: logging, signal handling and exit.
import { openSync } from 'node:fs';
import {
  connectToOwner,
  createNodeDialMap,
  dialPortsVariable,
  errorFields,
  errorMessage,
  fileLogWriter,
  jsonLogger,
  parseDialPorts,
  randomPrng,
  readLocalEtcd,
  streamLogWriter,
  systemClock,
  trustedCertificates,
} from '@corral/kit';
import type { LogLevel, Logger } from '@corral/kit';
import type { ServerContext } from './context.js';
import { LogLevels, formatConsoleLine } from './log-levels.js';
import type { LogPackage } from './log-levels.js';
import type { FlagsResult } from './read-flags.js';
import type { LogConfig } from './settings.js';

/** Returns the configuration. For help, the version or invalid flags, prints the text and exits instead. */
export function configOrExit<Config>(result: FlagsResult<Config>): Config {
  if (result.kind !== 'exit') return result.config;
  process.stdout.write(result.stdout);
  process.stderr.write(result.stderr);
  process.exit(result.code);
}

/** Opens the logs and installs handlers for SIGTERM and SIGINT. */
export function initServerProcess(
  config: LogConfig & { readonly notices: readonly string[]; readonly warnings: readonly string[] },
): {
  readonly server: ServerProcess;
  readonly context: ServerContext & {
    readonly loggerFor: (pkg: LogPackage) => Logger;
    readonly setLogLevel: (level: LogLevel) => void;
  };
} {
  const levels = new LogLevels(config.logLevel, config.logPackageLevels);
  const loggerFor = createLoggerFactory(config, levels);
  const logger = loggerFor('etcdmain');
  for (const notice of config.notices) logger.info(notice);
  for (const warning of config.warnings) logger.warn(warning);
  const server = new ServerProcess(logger);
  return {
    server,
    context: {
      clock: systemClock,
      prng: randomPrng(),
      logger,
      loggerFor,
      setLogLevel: (level) => levels.setAll(level),
      dialMap: createNodeDialMap(process.env),
      dialPorts: parseDialPorts(process.env[dialPortsVariable]),
      localEtcd: readLocalEtcd(process.env),
      trusted: () => trustedCertificates(process.env),
      signal: server.signal,
    },
  };
}

type StopFunction = () => Promise<void>;

/** Shuts the process down on a signal, when its owner (a supervisor) exits, or when the server cannot continue. */
export class ServerProcess {
  readonly #logger: Logger;
  readonly #stopping = new AbortController();
  readonly #owner: ReturnType<typeof connectToOwner>;
  #stop: StopFunction = () => Promise.resolve();

  constructor(logger: Logger) {
    this.#logger = logger;
    process.on('SIGTERM', (signal) => this.#onSignal(signal));
    process.on('SIGINT', (signal) => this.#onSignal(signal));
    // Exit when the owner's end of the pipe closes, because no process may outlive its owner.
    this.#owner = connectToOwner(process.env, () => process.exit(1));
  }

  /** Aborted when shutdown starts. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Registers the function that stops the server gracefully. */
  runs(stop: StopFunction): void {
    this.#stop = stop;
  }

  /** Registers `stop` and reports readiness to the owner. */
  started(stop: StopFunction): void {
    this.runs(stop);
    this.#owner.ready();
  }

  fail(error: unknown): void {
    const { error: message, ...fields } = errorFields(error);
    this.#logger.error(message, fields);
    this.#exit(1);
  }

  /** Keeps serving for `delayMs`, then calls `explain`, stops and exits with `code`. */
  exitLater(options: {
    readonly delayMs: number;
    readonly code: number;
    readonly explain: () => void;
  }): void {
    if (this.signal.aborted) return;
    this.#stopping.abort(new Error('the server is shutting down'));
    systemClock.setTimer(options.delayMs, () => {
      options.explain();
      void this.#stop().then(() => this.#exit(options.code));
    });
  }

  #onSignal(signal: NodeJS.Signals): void {
    if (this.signal.aborted) return;
    this.#stopping.abort(new Error('the server is shutting down'));
    const name = signal === 'SIGINT' ? 'interrupt' : 'terminated';
    this.#logger.info(`received ${name} signal, shutting down...`);
    const reraiseSignal = (): void => {
      if (process.pid === 1) this.#exit(0);
      // After the graceful stop, re-raise the signal so that supervisors see it as the cause of exit.
      process.removeAllListeners(signal);
      process.kill(process.pid, signal);
    };
    void this.#stop().then(reraiseSignal, reraiseSignal);
  }

  #exit(code: number): void {
    this.#owner.close();
    process.exit(code);
  }
}

function createLoggerFactory(config: LogConfig, levels: LogLevels): (pkg: LogPackage) => Logger {
  const writeLine = createLogWriter(config.logOutputs);
  const write =
    config.logFormat === 'json' ? writeLine : (line: string) => writeLine(formatConsoleLine(line));
  return (pkg) =>
    jsonLogger({
      clock: systemClock,
      write,
      enabled: (level) => levels.isEnabled(pkg, level),
      fields: { pkg },
    });
}

/** Returns a function that writes a line to all outputs. Exits the process if a log file cannot be opened. */
function createLogWriter(outputs: readonly string[]): (line: string) => void {
  const writers = outputs.map((output) =>
    output === 'stderr' || output === 'stdout'
      ? streamLogWriter(process[output])
      : fileLogWriter(openLog(output)),
  );
  return (line) => {
    for (const write of writers) write(line);
  };
}

function openLog(path: string): number {
  try {
    return openSync(path, 'a', 0o600);
  } catch (error) {
    process.stderr.write(`cannot open the log file in -log-outputs: ${errorMessage(error)}\n`);
    process.exit(1);
  }
}
