// Runs the user's commands in a container with the caller's standard streams, including terminal
// resizing, backpressure and signal forwarding. The runtime's own commands use exec.ts.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { Duplex, Readable, Writable } from 'node:stream';
import type Docker from 'dockerode';
import { poll, systemClock, systemErrorCode } from '@corral/kit';
import type { Stdio } from '../../access/access.js';

type StreamingExecOptions = {
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd: string;
  readonly tty: boolean;
};

/**
 * An environment variable that marks the processes of one exec, so that `signalExec` can find them.
 * Docker has no API to signal them.
 */
const execIdVariable = 'CORRAL_EXEC';
/** A detach sequence that nobody will type. The default, Ctrl-P Ctrl-Q, conflicts with shell key bindings. */
const detachKeys = 'ctrl-@,ctrl-^,ctrl-_,ctrl-@';
const frameHeaderBytes = 8;
const stderrStreamType = 2;
/** How long a program may keep writing to a closed output before it gets the next signal. */
const closedOutputGraceMs = 2_000;

/**
 * Runs a program as root, and returns the exit code that Docker reports (128 plus the signal number
 * if it was killed). Rejects with Docker's error if it cannot be started.
 */
export async function execStreaming(
  container: Docker.Container,
  args: readonly string[],
  stdio: Stdio,
  options: StreamingExecOptions,
): Promise<number> {
  const { stdin, stdout, stderr, onSignal } = stdio;
  const execId = randomUUID();
  const environment = { ...options.environment, [execIdVariable]: execId };
  const exec = await container.exec({
    Cmd: [...args],
    Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    WorkingDir: options.cwd,
    Tty: options.tty,
    DetachKeys: detachKeys,
    AttachStdin: stdin !== undefined,
    AttachStdout: true,
    AttachStderr: true,
  });
  const stream = await exec.start({
    hijack: true,
    stdin: stdin !== undefined,
    Tty: options.tty,
  });
  const sendSignal = (signal: NodeJS.Signals): void => void signalExec(container, execId, signal);
  const unsubscribe = onSignal?.(sendSignal);
  const restoreTerminal = options.tty ? attachTerminal(exec, stdio) : undefined;
  const stopInput = stdin === undefined ? undefined : forwardInput(stdin, stream);
  try {
    if (options.tty) await forwardOutput(stream, stdout);
    else await demultiplex(stream, stdout, stderr, createPipeWriter(sendSignal));
    return await waitForExitCode(exec);
  } finally {
    stopInput?.();
    restoreTerminal?.();
    unsubscribe?.();
    stream.destroy();
  }
}

export function isTerminal({ stdin, stdout }: Stdio): boolean {
  return [stdin, stdout].every(
    (stream) => (stream as { readonly isTTY?: boolean } | undefined)?.isTTY,
  );
}

/**
 * Pipes `stdin` to the program. EOF closes only the program's input, so its output continues. Returns a
 * function that stops the piping.
 */
function forwardInput(stdin: Readable, stream: Duplex): () => void {
  // Ignore write errors, because a program may exit before it has read all its input.
  stream.on('error', () => undefined);
  stdin.pipe(stream);
  return () => {
    stdin.unpipe(stream);
    stdin.pause();
  };
}

/**
 * Puts the terminal in raw mode and keeps the program informed of its size. Returns a function that
 * undoes this.
 */
function attachTerminal(exec: Docker.Exec, { stdin, stdout }: Stdio): () => void {
  const input = stdin as Partial<{ setRawMode(raw: boolean): void }> | undefined;
  const output = stdout as { readonly columns?: number; readonly rows?: number } & Writable;
  let isDetached = false;
  // Retry until the resize succeeds. Docker confirms an exec's start before the program is running,
  // and rejects resizes until then.
  const sendSize = async (): Promise<void> => {
    for (let pauseMs = 5; !isDetached; pauseMs = Math.min(2 * pauseMs, 1_000)) {
      const { columns: w = 0, rows: h = 0 } = output;
      // Some terminals do not report a size.
      if (w === 0 || h === 0) return;
      try {
        await exec.resize({ h, w });
        return;
      } catch {
        await systemClock.sleep(pauseMs);
      }
    }
  };
  const onResize = (): void => void sendSize();
  input?.setRawMode?.(true);
  output.on('resize', onResize);
  onResize();
  return () => {
    isDetached = true;
    output.off('resize', onResize);
    input?.setRawMode?.(false);
  };
}

async function forwardOutput(stream: Readable, sink: Writable): Promise<void> {
  for await (const chunk of stream) await write(sink, chunk as Buffer);
}

/**
 * Splits Docker's multiplexed stream into stdout and stderr. Each frame header has one byte for the
 * stream type, three unused bytes, and four bytes for the length. (Engine API, "Stream format" of
 * attach)
 */
async function demultiplex(
  stream: NodeJS.ReadableStream,
  stdout: Writable,
  stderr: Writable,
  writeFrame: typeof write,
): Promise<void> {
  let buffered: Buffer = Buffer.alloc(0);
  for await (const chunk of stream) {
    buffered =
      buffered.length === 0 ? (chunk as Buffer) : Buffer.concat([buffered, chunk as Buffer]);
    while (buffered.length >= frameHeaderBytes) {
      const end = frameHeaderBytes + buffered.readUInt32BE(4);
      if (buffered.length < end) break;
      await writeFrame(
        buffered[0] === stderrStreamType ? stderr : stdout,
        buffered.subarray(frameHeaderBytes, end),
      );
      buffered = buffered.subarray(end);
    }
  }
}

/**
 * Returns a variant of `write` that terminates the program once nothing reads its output, as in `| head`.
 * Docker cannot close one output of an exec, so the program's writes never fail, and SIGPIPE is sent
 * explicitly. A program that ignores SIGPIPE, as Node and Python do, gets SIGTERM and then SIGKILL if it
 * keeps writing.
 */
function createPipeWriter(sendSignal: (signal: NodeJS.Signals) => void): typeof write {
  const closedSinks = new Set<Writable>();
  const gracefulSignals: NodeJS.Signals[] = ['SIGPIPE', 'SIGTERM'];
  let nextSignalAt = -Infinity;
  return async (sink, data) => {
    if (!closedSinks.has(sink) && !sink.destroyed) {
      try {
        await write(sink, data);
        return;
      } catch (error) {
        if (systemErrorCode(error) !== 'EPIPE') throw error;
        // Remember that the sink is closed, because `process.stdout` resets its `destroyed` flag after an
        // error.
        closedSinks.add(sink);
      }
    }
    if (systemClock.now() < nextSignalAt) return;
    nextSignalAt = systemClock.now() + closedOutputGraceMs;
    sendSignal(gracefulSignals.shift() ?? 'SIGKILL');
  };
}

async function write(sink: Writable, data: Buffer): Promise<void> {
  if (sink.write(data)) return;
  // Also wait for 'close', because a sink that is destroyed without an error never emits 'drain'.
  const waiting = new AbortController();
  const events = ['drain', 'close'].map((event) => once(sink, event, { signal: waiting.signal }));
  await Promise.race(events).finally(() => waiting.abort());
}

/** Polls for the exit code, because the output may end just before Docker notices the exit. */
async function waitForExitCode(exec: Docker.Exec): Promise<number> {
  return poll(
    async () => {
      const { Running, ExitCode } = await exec.inspect();
      return Running ? undefined : (ExitCode ?? 0);
    },
    { clock: systemClock, what: 'the command to exit', timeoutMs: 60_000, intervalMs: 5 },
  );
}

/** Sends a signal to the program and all the processes that it started, as a terminal does. */
async function signalExec(
  container: Docker.Container,
  execId: string,
  signal: NodeJS.Signals,
): Promise<void> {
  const script =
    'for one in /proc/[0-9]*; do ' +
    'tr "\\0" "\\n" <"$one/environ" 2>/dev/null | grep -qx "$1" && ' +
    'kill -s "$2" "${one#/proc/}"; done';
  const args = ['sh', '-c', script, 'sh', `${execIdVariable}=${execId}`, signal.replace('SIG', '')];
  try {
    const exec = await container.exec({ Cmd: args, AttachStdout: true, AttachStderr: true });
    const stream = await exec.start({ hijack: true, stdin: false });
    stream.resume();
  } catch {
    // The container is gone, so the program has already exited.
  }
}
