// Uses strace to log every connect() call of a command and its descendants. Without privileges, there is no
// other way to learn which process opened a connection that lasts only a millisecond. A seccomp filter keeps
// all other system calls at full speed.
import { spawnSync } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '@corral/cluster';
import {
  findTool,
  isExecutable,
  normalizeHost,
  isRunning,
  readProcFile,
  readProcessArgs,
} from '@corral/kit';
import type { ProcessIdentity, SocketAddress } from '@corral/kit';
import { makeTempDir } from '@corral/kit/temporary';

type ConnectCall = SocketAddress & { readonly pid: number };

/**
 * `-DDD` detaches strace, so that the command keeps its PID, its parent and its signals. `-yy` prints each
 * socket's protocol.
 */
const straceOptions = [
  '-DDD',
  '-f',
  '--seccomp-bpf',
  '-qq',
  '-yy',
  '-A',
  '-e',
  'trace=connect',
  '-e',
  'signal=none',
];
/** strace starts the command through `nice`, because strace itself cannot start a script that lacks a `#!` line. */
const launcher = ['nice', '-n', '0', '--'];
/**
 * Tools that test commands often run. Tracing is turned off if one of them is installed as a snap, because a
 * snap starts through a setuid program, which fails when it is traced.
 */
const commonTools = ['go', 'node', 'kubectl'];
/**
 * Matches a connect() call in strace's log, and captures the PID, port and host. It skips UDP sockets, because
 * resolvers connect them to an address only to learn the route.
 */
const connectPattern =
  /(\d+) +connect\(\d+(?!\d|<UDP)[^{\n]*\{sa_family=AF_INET6?, sin6?_port=htons\((\d+)\)[^"\n]*"([^"\n]+)"/g;

export class ConnectTracer {
  readonly #prefix: readonly string[];
  readonly #fd: number;
  readonly #logPath: string;
  #offset = 0;

  private constructor(strace: string) {
    // Delete the log file right after opening it, so that nothing is left behind if Corral is killed.
    const dir = makeTempDir();
    this.#fd = openSync(join(dir, 'connections'), 'w+', 0o600);
    rmSync(dir, { recursive: true });
    this.#logPath = `/proc/${process.pid}/fd/${this.#fd}`;
    this.#prefix = [strace, ...straceOptions, '-o', this.#logPath, ...launcher];
  }

  /** Creates a tracer for a command. If the command cannot be traced, returns the reason as a string. */
  static open([program = '']: readonly string[], env: Environment): ConnectTracer | string {
    if (process.platform !== 'linux') return 'only Linux can trace connections';
    if (env['CORRAL_STRACE'] === 'off') return 'CORRAL_STRACE is off';
    const strace = findTool('strace', env, []);
    if (strace === undefined) return 'strace is not installed';
    const snap = [program, ...commonTools].find((name) =>
      findTool(name, env, [])?.startsWith('/snap/'),
    );
    if (snap !== undefined) return `${snap} is a snap, which strace cannot run`;
    const tracer = new ConnectTracer(strace);
    const { status, stderr } = spawnSync(strace, [...tracer.#prefix.slice(1), 'true'], {
      env,
      encoding: 'utf8',
    });
    if (status === 0 && stderr === '') return tracer;
    tracer.close();
    return `strace does not work here (${status === null ? 'it did not run' : stderr.trim().split('\n')[0]})`;
  }

  /**
   * Returns the command line that runs `args` under strace. If the program is not executable, returns `args`
   * unchanged, so that the caller gets the operating system's error.
   */
  wrap(args: readonly string[], cwd: string, env: Environment): readonly string[] {
    return isExecutable(args[0] ?? '', cwd, env) ? [...this.#prefix, ...args] : args;
  }

  /** Whether the process is running without being traced by this tracer. */
  misses(entry: ProcessIdentity): boolean {
    // Ignore a command that is still starting under strace, and so is not traced yet. Its arguments then
    // contain the log's path, or are empty during an exec.
    const args = readProcessArgs(entry.pid) ?? [];
    if (args.length === 0 || args.includes(this.#logPath)) return false;
    // Check that the process's tracer writes to this log. A shared daemon may still be traced by the strace of
    // an earlier search.
    const [, tracerPid] =
      /^TracerPid:\s*(\d+)/m.exec(readProcFile(entry.pid, 'status') ?? '') ?? [];
    return readProcessArgs(Number(tracerPid))?.includes(this.#logPath) !== true && isRunning(entry);
  }

  /** Returns the calls since the last read. strace logs a call before the kernel executes it. */
  read(): readonly ConnectCall[] {
    const buffer = Buffer.alloc(fstatSync(this.#fd).size - this.#offset);
    const length = readSync(this.#fd, buffer, 0, buffer.length, this.#offset);
    const text = buffer.toString('latin1', 0, length);
    // The last line may be incomplete, so it is read again.
    this.#offset += text.lastIndexOf('\n') + 1;
    return [...text.matchAll(connectPattern)].map(([, pid, port, host = '']) => ({
      pid: Number(pid),
      host: normalizeHost(host),
      port: Number(port),
    }));
  }

  close(): void {
    closeSync(this.#fd);
  }
}
