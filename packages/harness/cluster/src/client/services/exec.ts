// Implements `Cluster.exec`, which runs a command on a node and collects its output.
import { randomUUID } from 'node:crypto';
import { Readable, Writable } from 'node:stream';
import { ClusterError, poll, systemClock, tryOrUndefined } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { NodeStatus } from '../../model/status/status.js';
import type { Stdio } from '../../nodes/access/access.js';
import { killMarkedProcesses } from '../../nodes/process/sandbox/marked-processes.js';
import type { ServiceCluster } from './service-cluster.js';

/** A script for `sh`, or a program and its arguments. */
export type Command = string | readonly string[];

export type CommandOptions = {
  /** The command's standard input. Default: none. */
  readonly input?: string | Uint8Array | undefined;
  /** How long the command may run. Default: two minutes. */
  readonly timeoutMs?: number | undefined;
};

export type CommandResult = {
  /** The exit code. If a signal killed the command, the code is 128 plus the signal's number. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
};

const outputMbMax = 64;
const timeoutMsMax = 2 ** 31 - 1;
const nodeCheckIntervalMs = 1_000;
const killedCode = 137;
/**
 * How long to wait after a killed command to see whether its whole node went down. Docker still reports a
 * container as running for a moment after its processes have died.
 */
const exitGraceMs = 3_000;
/** An environment variable that marks the processes of one command on a process node, so that all can be killed. */
const markerVariable = 'CORRAL_EXEC';

export async function execOnNode(
  cluster: ServiceCluster,
  node: NodeStatus,
  command: Command,
  options: CommandOptions & { readonly environment: Environment },
): Promise<CommandResult> {
  const { input, timeoutMs = 120_000, environment } = options;
  const args = toArgs(command);
  if (!(timeoutMs > 0 && timeoutMs <= timeoutMsMax))
    throw new ClusterError('E_CONFIG', `timeoutMs ${timeoutMs}: expected 1 to ${timeoutMsMax}`);
  const isProcessNode = cluster.plan.runtime === 'process';
  const marker = randomUUID();
  const { promise: failure, reject: fail } = Promise.withResolvers<never>();
  const createError = (code: 'E_FAILED' | 'E_TIMEOUT', problem: string): ClusterError => {
    const text = [command].flat().join(' ').slice(0, 200);
    const output = (stdout.text().slice(-500) + stderr.text().slice(-500)).trim();
    const ending = output === '' ? '' : `; its last output:\n${output}`;
    return new ClusterError(code, `"${text}" on ${node.name} ${problem}${ending}`);
  };
  const outageError = (state: string): ClusterError =>
    createError('E_FAILED', `did not finish, because the node is ${state}`);
  const onOverflow = (): void =>
    fail(createError('E_FAILED', `printed more than ${outputMbMax} MB`));
  const [stdout, stderr] = [new Output(onOverflow), new Output(onOverflow)];
  const finished = new AbortController();
  const stdio: Stdio = {
    stdin: input === undefined ? undefined : Readable.from([Buffer.from(input)]),
    stdout,
    stderr,
    // `access.run` calls `onSignal` when the command starts. If the timeout has already passed by then, the
    // command is killed at once.
    onSignal(sendSignal) {
      const kill = (): void => {
        sendSignal('SIGKILL');
        if (isProcessNode) killMarkedProcesses(marker);
      };
      if (finished.signal.aborted) kill();
      finished.signal.addEventListener('abort', kill);
      return () => finished.signal.removeEventListener('abort', kill);
    },
  };
  const timer = systemClock.setTimer(timeoutMs, () =>
    fail(createError('E_TIMEOUT', `did not finish within ${timeoutMs} ms (timeoutMs)`)),
  );
  waitForOutage(cluster, node.name, finished.signal).then(
    (state) => fail(outageError(state)),
    () => undefined,
  );
  try {
    const access = cluster.access(node, { ...environment, [markerVariable]: marker });
    const code = await Promise.race([access.run(args, stdio), failure]);
    if (code === killedCode && !isProcessNode) {
      const pollOptions = { clock: systemClock, what: 'an outage', timeoutMs: exitGraceMs };
      const check = (): Promise<string | undefined> => findOutage(cluster, node.name);
      const state = await poll(check, pollOptions).catch(() => undefined);
      if (state !== undefined) throw outageError(state);
    }
    return { code, stdout: stdout.text(), stderr: stderr.text() };
  } finally {
    timer.cancel();
    finished.abort();
  }
}

/**
 * Converts a `Command` to an argument list. Its type is validated at run time, because test runners do not
 * type-check.
 */
function toArgs(command: unknown): readonly string[] {
  if (typeof command === 'string') return ['sh', '-c', command];
  const args: readonly unknown[] = Array.isArray(command) ? command : [];
  if (args.length > 0 && args.every((arg) => typeof arg === 'string')) return args;
  const expected = "a shell script, or an array of strings such as ['ls', '/']";
  throw new ClusterError('E_CONFIG', `cannot run ${JSON.stringify(command)}: expected ${expected}`);
}

/**
 * Polls until the node is no longer running, and returns its state. Waits one more interval before it
 * returns, so that a command that shuts the node down can finish.
 */
async function waitForOutage(
  cluster: ServiceCluster,
  node: string,
  signal: AbortSignal,
): Promise<string> {
  let state: string | undefined;
  for (;;) {
    await systemClock.sleep(nodeCheckIntervalMs, { signal });
    if (state !== undefined) return state;
    state = await findOutage(cluster, node);
  }
}

/**
 * Returns the state of a node that is not running. Returns undefined if it runs, or if its state cannot be
 * queried.
 */
async function findOutage(cluster: ServiceCluster, node: string): Promise<string | undefined> {
  try {
    const { state } = await cluster.resolve(node, { units: false });
    return state === 'running' ? undefined : state;
  } catch {
    const exists = tryOrUndefined(() => cluster.plan.nodes.some(({ name }) => name === node));
    return exists === true ? undefined : 'removed';
  }
}

class Output extends Writable {
  readonly #chunks: Buffer[] = [];
  readonly #onOverflow: () => void;
  #freeBytes = outputMbMax * 1024 ** 2;

  constructor(onOverflow: () => void) {
    super();
    this.#onOverflow = onOverflow;
  }

  text(): string {
    return Buffer.concat(this.#chunks).toString();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    if (this.#freeBytes >= 0) {
      this.#chunks.push(chunk);
      this.#freeBytes -= chunk.length;
      if (this.#freeBytes < 0) this.#onOverflow();
    }
    done();
  }
}
