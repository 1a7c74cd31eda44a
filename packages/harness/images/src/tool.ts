// Runs an external tool for a build. The last lines of its output are kept for error messages, and
// its process group is killed if the build is aborted.
import type { Readable } from 'node:stream';
import { errorMessage, startProcess } from '@corral/kit';
import { hideProxyCredentials } from './proxy-variables.js';

export type Environment = Readonly<Record<string, string | undefined>>;

export type ToolCommand = {
  readonly program: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  /** The tool's environment variables. Defaults to `process.env`. */
  readonly environment?: Environment | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called with each line of stderr, and of stdout unless the caller reads that itself. */
  readonly onLine?: ((line: string) => void) | undefined;
};

export type ToolResult = {
  /** The exit code, or `null` if the tool could not be started or was killed by a signal. */
  readonly code: number | null;
  /** The last lines of output. */
  readonly log: readonly string[];
};

export type RunningTool = { readonly stdout: Readable; readonly exited: Promise<ToolResult> };

const logLinesMax = 20;
const killAfterMs = 5_000;

/**
 * Starts a tool in its own process group. The returned `exited` promise never rejects. With `exposeStdout`,
 * the caller must read stdout. Otherwise stdout is logged along with stderr.
 */
export function startTool(
  command: ToolCommand,
  options: { readonly exposeStdout: boolean } = { exposeStdout: false },
): RunningTool {
  const log: string[] = [];
  const { child, exited } = startProcess([command.program, ...command.args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: command.cwd,
    env: command.environment,
    signal: command.signal,
    group: { graceMs: killAfterMs },
  });
  const captureLines = (stream: Readable): void => {
    let partialLine = '';
    stream.setEncoding('utf8');
    stream.on('data', (text: string) => {
      // A progress line overwrites itself with carriage returns, so only its final state is logged.
      const lines = (partialLine + text).split(/\r?\n/);
      partialLine = lines.pop() ?? '';
      for (const rawLine of lines) {
        const line = hideProxyCredentials(rawLine, command.environment);
        log.push(line.slice(line.lastIndexOf('\r') + 1));
        if (log.length > logLinesMax) log.shift();
        command.onLine?.(line);
      }
    });
  };
  captureLines(child.stderr);
  if (!options.exposeStdout) captureLines(child.stdout);
  return {
    stdout: child.stdout,
    exited: exited.then(
      ({ code }) => ({ code, log }),
      (error: unknown) => ({ code: null, log: [...log, errorMessage(error)] }),
    ),
  };
}
