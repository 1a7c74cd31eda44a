// Runs the user's nemesis command in a shell, with `start` or `stop` as its last argument.
import { closeSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  ClusterError,
  errorMessage,
  escapeControls,
  makeDirs,
  startProcess,
  systemClock,
  truncateAtWord,
} from '@corral/kit';

export type Action = 'start' | 'stop';

export type CommandOptions = {
  /** A command line for `sh`. */
  readonly command: string;
  /** The file that receives the command's output. */
  readonly log: string;
  /** Where the user finds that output afterwards. Default: `log`. */
  readonly savedLog?: string;
  /** The working directory. Default: that of this process. */
  readonly folder?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
};

export type CommandResult = {
  /** Undefined if Corral terminated the command. */
  readonly exitCode: number | undefined;
  readonly output: string;
};

/** The time between SIGTERM and SIGKILL. */
const graceMs = 3_000;
const outputLengthMax = 200;

/**
 * Runs the nemesis command with `action` as its last argument, and appends its output to the log. If `signal`
 * aborts, the command's whole process group is terminated. After a normal exit, its background processes keep
 * running, and may keep writing to the log.
 */
export async function runCommand(
  { command, log, folder: cwd, environment }: CommandOptions,
  action: Action,
  signal: AbortSignal,
): Promise<CommandResult> {
  const line = `${command} ${action}`;
  makeDirs(dirname(log));
  const file = openSync(log, 'a+');
  try {
    writeSync(file, `# ${new Date(systemClock.wallTime()).toISOString()} ${line}\n`);
    const outputStart = fstatSync(file).size;
    const { code } = await startProcess(['/bin/sh', '-c', line], {
      stdio: ['ignore', file, file],
      cwd,
      env: environment,
      signal,
      // Ctrl-C must reach only Corral, which then heals the fault.
      group: { graceMs },
    }).exited.catch((error: unknown) => {
      const message = `cannot run the nemesis command: ${errorMessage(error)}`;
      throw new ClusterError('E_FAILED', message, { cause: error });
    });
    const exitCode = signal.aborted ? undefined : (code ?? 1);
    const bytes = Buffer.alloc(Math.min(64 * 1024, fstatSync(file).size - outputStart));
    const length = readSync(file, bytes, 0, bytes.length, outputStart);
    return { exitCode, output: toSingleLine(bytes.toString('utf8', 0, length)) };
  } finally {
    closeSync(file);
  }
}

function toSingleLine(text: string): string {
  const lines = text.split(/\r?\n|\r/).map((line) => escapeControls(line.trim()));
  const output = lines.filter((line) => line !== '').join(' · ');
  return output.length > outputLengthMax ? `${truncateAtWord(output, outputLengthMax)}…` : output;
}
