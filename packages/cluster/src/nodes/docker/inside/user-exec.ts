// Runs the user's commands in a container with the caller's standard streams, including terminal
// resizing, backpressure and signal forwarding. The runtime's own commands use exec.ts.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { Duplex, Readable, Writable } from 'node:stream';
import type Docker from 'dockerode';
import { poll, systemClock } from '@corral/kit';
import type { Ends } from '../../access/access.js';

export type UserExecOptions = {
  readonly environment: Readonly<Record<string, string>>;
  readonly folder: string;
  readonly tty: boolean;
};

/**
 * The environment variable that identifies the processes of one exec. Docker can start them, but
 * has no API to signal them.
 */
const markVariable = 'CORRAL_EXEC';
/** A detach sequence that nobody will type. The default, Ctrl-P Ctrl-Q, conflicts with shell key bindings. */
const detachKeys = 'ctrl-@,ctrl-^,ctrl-_,ctrl-@';
const frameHead = 8;
const stderrFrame = 2;

/**
 * Runs a program as root, and returns the exit code that Docker reports (128 plus the signal number
 * if it was killed). Rejects with Docker's error if it cannot be started.
 */
export async function execForUser(
  container: Docker.Container,
  words: readonly string[],
  ends: Ends,
  options: UserExecOptions,
): Promise<number> {
  const { stdin, stdout, stderr, onSignal } = ends;
  const mark = randomUUID();
  const environment = { ...options.environment, [markVariable]: mark };
  const exec = await container.exec({
    Cmd: [...words],
    Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    WorkingDir: options.folder,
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
  const unlisten = onSignal?.((signal) => void signalMarked(container, mark, signal));
  const leaveTerminal = options.tty ? takeTerminal(exec, ends) : undefined;
  const stopFeeding = stdin === undefined ? undefined : feed(stdin, stream);
  try {
    if (options.tty) await passOn(stream, stdout);
    else await demultiplex(stream, stdout, stderr);
    return await exitCodeOf(exec);
  } finally {
    stopFeeding?.();
    leaveTerminal?.();
    unlisten?.();
    stream.destroy();
  }
}

/** Whether both stdin and stdout are terminals. */
export function isTerminal({ stdin, stdout }: Ends): boolean {
  return [stdin, stdout].every((end) => (end as { readonly isTTY?: boolean } | undefined)?.isTTY);
}

/**
 * Pipes `stdin` to the program. EOF closes only the program's input, so its output continues.
 * Returns a function that stops the piping.
 */
function feed(stdin: Readable, stream: Duplex): () => void {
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
function takeTerminal(exec: Docker.Exec, { stdin, stdout }: Ends): () => void {
  const keys = stdin as Partial<{ setRawMode(raw: boolean): void }> | undefined;
  const screen = stdout as { readonly columns?: number; readonly rows?: number } & Writable;
  let isLeft = false;
  // Retry, because Docker responds to the start before the program runs, and rejects a resize until
  // then.
  const tellSize = async (): Promise<void> => {
    for (let pauseMs = 5; !isLeft; pauseMs = Math.min(2 * pauseMs, 1_000)) {
      const { columns: w = 0, rows: h = 0 } = screen;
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
  const onResize = (): void => void tellSize();
  keys?.setRawMode?.(true);
  screen.on('resize', onResize);
  onResize();
  return () => {
    isLeft = true;
    screen.off('resize', onResize);
    keys?.setRawMode?.(false);
  };
}

async function passOn(stream: Readable, sink: Writable): Promise<void> {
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
): Promise<void> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of stream) {
    rest = rest.length === 0 ? (chunk as Buffer) : Buffer.concat([rest, chunk as Buffer]);
    while (rest.length >= frameHead) {
      const end = frameHead + rest.readUInt32BE(4);
      if (rest.length < end) break;
      await write(rest[0] === stderrFrame ? stderr : stdout, rest.subarray(frameHead, end));
      rest = rest.subarray(end);
    }
  }
}

/** Writes `data`, and waits for 'drain' if the sink's buffer is full. */
async function write(sink: Writable, data: Buffer): Promise<void> {
  if (!sink.write(data)) await once(sink, 'drain');
}

/** Polls for the exit code, because the output may end just before Docker notices the exit. */
async function exitCodeOf(exec: Docker.Exec): Promise<number> {
  return poll(
    async () => {
      const { Running, ExitCode } = await exec.inspect();
      return Running ? undefined : (ExitCode ?? 0);
    },
    { clock: systemClock, what: 'the command to exit', timeoutMs: 60_000, intervalMs: 5 },
  );
}

/** Sends a signal to the program and all the processes that it started, as a terminal does. */
async function signalMarked(
  container: Docker.Container,
  mark: string,
  signal: NodeJS.Signals,
): Promise<void> {
  const script =
    'for one in /proc/[0-9]*; do ' +
    'tr "\\0" "\\n" <"$one/environ" 2>/dev/null | grep -qx "$1" && ' +
    'kill -s "$2" "${one#/proc/}"; done';
  const words = ['sh', '-c', script, 'sh', `${markVariable}=${mark}`, signal.replace('SIG', '')];
  try {
    const exec = await container.exec({ Cmd: words, AttachStdout: true, AttachStderr: true });
    const stream = await exec.start({ hijack: true, stdin: false });
    stream.resume();
  } catch {
    // The container is gone, so the program has already exited.
  }
}
