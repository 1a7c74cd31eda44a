// Builds the command tree, runs a command line and reports its errors. Only the command definitions
// are imported here. Each implementation is loaded on demand, so that help and usage errors appear
// quickly.
import { ClusterError, systemErrorCode } from '@corral/kit';
import { Command, CommanderError } from 'commander';
import { printOut, printErr } from './context/context.js';
import type { Context } from './context/context.js';
import { withSuggestion } from './args/suggestions.js';
import type { ErrorStyle } from './render/error.js';
import { addAccessCommands } from './definitions/access.js';
import { addCheckCommands } from './definitions/check.js';
import { addCloudConfigCommands } from './definitions/cloud-config.js';
import { addCompletionCommand } from './definitions/completion.js';
import { addDevCommand } from './definitions/dev.js';
import { addRunCommand } from './definitions/run.js';
import { addTryCommand } from './definitions/try.js';
import { addUpgradeCommand } from './definitions/upgrade.js';
import { addExportCommand } from './definitions/export.js';
import { addFaultCommands } from './definitions/fault.js';
import { delimitChildArgs } from './args/child-args.js';
import { addImageCommands } from './definitions/image.js';
import { addInspectCommands } from './definitions/inspect.js';
import { addLifecycleCommands } from './definitions/lifecycle.js';
import { addNodeCommands } from './definitions/nodes.js';
import { addOverview } from './definitions/overview.js';
import { wrapSshOptions } from './args/ssh-args.js';
import { findSubcommand, normalizeArgs } from './args/normalize.js';

/** Returns the exit code. If `stalled` resolves before the command has finished, the command fails as a bug. */
export async function runCommand(
  rawArgs: readonly string[],
  context: Context,
  stalled?: Promise<unknown>,
): Promise<number> {
  let exitCode = 0;
  let commanderMessage = '';
  const { width } = context.terminal;
  const program = new Command('corral')
    .enablePositionalOptions()
    .helpCommand(false)
    // suggestions.ts makes better suggestions than commander.
    .showSuggestionAfterError(false)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => printOut(context, text),
      writeErr: (text) => printErr(context, text),
      // Capture the message. `handleError` prints it later, with an error ID or as JSON.
      outputError: (text) => (commanderMessage += text),
      getOutHelpWidth: () => width,
      getErrHelpWidth: () => width,
    });
  const exit = (code: number): void => {
    exitCode = code;
  };
  addLifecycleCommands(program, context, exit);
  addFaultCommands(program, context);
  addNodeCommands(program, context);
  addImageCommands(program, context);
  addInspectCommands(program, context, exit);
  addAccessCommands(program, context, exit);
  addRunCommand(program, context, exit, runCommand);
  addTryCommand(program, context, exit);
  addDevCommand(program, context, exit);
  addUpgradeCommand(program, context);
  addExportCommand(program, context);
  addCheckCommands(program, context, exit);
  addCloudConfigCommands(program, context, exit);
  addCompletionCommand(program, context);
  addOverview(program);
  // `__complete` is not part of the command tree, so that help and suggestions never mention it.
  if (rawArgs[0] === '__complete') {
    const { runComplete } = await import('./commands/completion/complete.js');
    await runComplete(program, rawArgs[1] ?? '', context);
    return 0;
  }
  const normalizedArgs = normalizeArgs(program, rawArgs);
  const args = delimitChildArgs(program, wrapSshOptions(normalizedArgs));
  const { command, path } = findCommand(program, args);
  let style = { ...guessErrorStyle(args), helpTopic: path };
  program.hook('preAction', (_program, actionCommand) => {
    const { output, verbose } = actionCommand.opts<{ output?: string; verbose?: boolean }>();
    style = { format: output, verbose: verbose === true, helpTopic: path };
  });
  try {
    const run = program.parseAsync([...args], { from: 'user' });
    await (stalled === undefined ? run : Promise.race([run, stalled.then(throwStallError)]));
    return exitCode;
  } catch (error) {
    const message = commanderMessage.trim().replace(/^error: /, '');
    const messageWithHint = await withSuggestion(message, command, args, context);
    return handleError(
      await addClusterSuggestions(error, path, rawArgs),
      messageWithHint,
      style,
      context,
    );
  }
}

function throwStallError(): never {
  throw new Error('the command cannot finish: it waits for something that can no longer happen');
}

/** Finds the subcommand that `args` select. `path` is its full name, such as `check run`. */
function findCommand(
  program: Command,
  args: readonly string[],
): { readonly command: Command; readonly path: string } {
  let command = program;
  const path: string[] = [];
  for (const arg of args.filter((arg) => !arg.startsWith('-'))) {
    const next = findSubcommand(command, arg);
    if (next === undefined) break;
    command = next;
    path.push(next.name());
  }
  // Return an empty path for `corral help`, so that its errors do not suggest `corral help help`.
  return { command, path: path[0] === 'help' ? '' : path.join(' ') };
}

async function addClusterSuggestions(
  error: unknown,
  path: string,
  rawArgs: readonly string[],
): Promise<unknown> {
  if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_CLUSTER') return error;
  const { withClusterSuggestions } = await import('./args/cluster-suggestions.js');
  return withClusterSuggestions(error, path, rawArgs);
}

/**
 * Converts a system error about one of Corral's directories into a user-facing error. Other system
 * errors stay unchanged, and are reported as bugs.
 */
async function translateSystemError(error: unknown, { home }: Context): Promise<unknown> {
  if (systemErrorCode(error) === undefined || error instanceof CommanderError) return error;
  const { explainDirError } = await import('@corral/cluster');
  return explainDirError(error, home);
}

async function handleError(
  error: unknown,
  commanderMessage: string,
  style: ErrorStyle,
  context: Context,
): Promise<number> {
  if (context.signal.aborted) return 130;
  if (error instanceof CommanderError && (error.exitCode === 0 || commanderMessage === '')) {
    return error.exitCode === 0 ? 0 : 2;
  }
  const { UsageError, errorExitCode, reportError } = await import('./render/error.js');
  const reportedError =
    error instanceof CommanderError
      ? new UsageError(commanderMessage, { code: error.code })
      : await translateSystemError(error, context);
  await reportError(context.adaptError?.(reportedError) ?? reportedError, context, style);
  return errorExitCode(reportedError);
}

/**
 * Extracts `-o` and `-v` from the raw arguments, for errors that occur before the options are
 * parsed. Arguments meant for another program are ignored.
 */
function guessErrorStyle(args: readonly string[]): ErrorStyle {
  const end = args.findIndex((arg) => ['--', 'etcdctl', 'fleetctl'].includes(arg));
  const corralArgs = end === -1 ? args : args.slice(0, end);
  const formats = corralArgs.map((arg, i) => {
    if (/^(-o|--output)$/.test(arg)) return corralArgs[i + 1];
    return /^(?:-o=?|--output=)(.+)$/.exec(arg)?.[1];
  });
  return {
    format: formats.find((format) => format !== undefined),
    verbose: corralArgs.includes('-v'),
  };
}
