// Connects the CLI to the Node process: its streams, terminal, signals and exit code.
import { errorMessage, processWaits, readRawArgs, systemErrorCode } from '@corral/kit';
import { stateHome } from './context/context.js';
import type { Context } from './context/context.js';
import { InterruptHandler } from './context/interrupt-handler.js';
import { runCommand } from './program.js';
import { describeTerminal, isCi } from './context/terminal.js';
import { printNotice } from './render/progress.js';

const { env, stdin, stdout, stderr } = process;
// Node leaves `isTTY` and `columns` undefined on a stream that is not a terminal, although its
// types say otherwise.
type MaybeTerminal = { readonly isTTY?: boolean; readonly columns?: number };
const [stdinTty, stdoutTty, stderrTty]: readonly MaybeTerminal[] = [stdin, stdout, stderr];

// `bin/corral` sets this variable if it was started with SIGHUP ignored, for example under nohup.
const ignoresHangUp = env['CORRAL_HANGUP'] === 'ignored';
delete env['CORRAL_HANGUP'];
const interrupts = new InterruptHandler({ process, ignoresHangUp });
interrupts.signal.addEventListener('abort', () => {
  processWaits.interrupt({ hasCleanup: interrupts.hasCleanup });
});

async function prompt(question: string, { isSecret = false } = {}): Promise<string> {
  const { createInterface } = await import('node:readline/promises');
  const { Writable } = await import('node:stream');
  // readline echoes the input to its output stream, so a muted stream hides a secret.
  const muted = new Writable({ write: (_chunk, _encoding, done) => done() });
  const outputOptions = isSecret ? { output: muted, terminal: true } : { output: stderr };
  const reader = createInterface({ input: stdin, ...outputOptions });
  // readline puts the terminal in raw mode, so Ctrl-C sends no signal. Like Ctrl-D, it closes the reader.
  reader.once('close', interrupts.interrupt);
  if (isSecret) stderr.write(question);
  try {
    return await reader.question(isSecret ? '' : question, { signal: interrupts.signal });
  } finally {
    reader.off('close', interrupts.interrupt);
    reader.close();
    if (isSecret) stderr.write('\n');
  }
}

/** Returns the arguments, or exits with code 2 if their original bytes cannot be recovered. */
function readArgsOrExit(): readonly string[] {
  try {
    return readRawArgs();
  } catch (error) {
    stderr.write(`corral: ${errorMessage(error)}\n`);
    return process.exit(2);
  }
}

function readCwdOrExit(): string {
  try {
    return process.cwd();
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    stderr.write('corral: the working directory has been deleted: change to another directory\n');
    return process.exit(2);
  }
}

async function main(): Promise<void> {
  const context: Context = {
    streams: {
      stdout: (text) => stdout.write(text),
      stderr: (text) => stderr.write(text),
    },
    terminal: describeTerminal(env, {
      stdoutIsTty: stdoutTty?.isTTY === true,
      stderrIsTty: stderrTty?.isTTY === true,
      columns: stdoutTty?.columns ?? stderrTty?.columns,
    }),
    ends: { stdin, stdout, stderr, onSignal: interrupts.forwardSignals },
    folder: readCwdOrExit(),
    environment: env,
    home: stateHome(env),
    signal: interrupts.signal,
    ask: stdinTty?.isTTY === true && !isCi(env) ? prompt : undefined,
    onLeave: interrupts.setNotice,
    ignoreClosedPipes: interrupts.ignoreClosedPipes,
    hideWords: () => void (process.title = 'corral'),
    abandonStalledWaits: () => processWaits.abandonStalled(),
  };
  processWaits.onNotice = (text) => printNotice(context, text);
  // Node exits when nothing is left to run, even if the command is still pending. That must not look like a success.
  process.exitCode = 10;
  const stalled = new Promise((resolve) => process.once('beforeExit', resolve));
  const exitCode = await runCommand(readArgsOrExit(), context, stalled);
  // The command has finished. Abandon stalled waits, such as a call to an unresponsive daemon, so that they
  // do not keep the process alive.
  processWaits.onNotice = undefined;
  processWaits.abandonStalled();
  interrupts.finish(exitCode);
}

void main();
