// Builds the command tree, runs a command line and reports its errors. Only the command definitions
// are imported here. Each implementation is loaded on demand, so that help and usage errors appear
// quickly.
import { ClusterError, systemErrorCode } from '@corral/kit';
import { Command, CommanderError } from 'commander';
import { show, tell } from './context/context.js';
import type { Context } from './context/context.js';
import { withSuggestion } from './words/near.js';
import type { ErrorStyle } from './render/error.js';
import { addAccess } from './tree/access.js';
import { addCheck } from './tree/check.js';
import { addCloudConfigs } from './tree/cloud-config.js';
import { addDev } from './tree/dev.js';
import { addRun } from './tree/run.js';
import { addTry } from './tree/try.js';
import { addUpgrade } from './tree/upgrade.js';
import { addExport } from './tree/export.js';
import { addFaults } from './tree/fault.js';
import { delimitForeignWords } from './words/foreign-words.js';
import { addImages } from './tree/image.js';
import { addInspect } from './tree/inspect.js';
import { addLifecycle } from './tree/lifecycle.js';
import { addNodes } from './tree/nodes.js';
import { about, overview } from './tree/overview.js';
import { gatherSshOptions } from './words/ssh-words.js';
import { commandNamed, sortWords } from './words/typed-words.js';

/** Runs one command line and returns the exit code. */
export async function runCommand(given: readonly string[], context: Context): Promise<number> {
  let exitCode = 0;
  let complaint = '';
  const { width } = context.terminal;
  const program = new Command('corral')
    .description(about)
    .enablePositionalOptions()
    .helpCommand(false)
    // near.ts makes better suggestions than commander.
    .showSuggestionAfterError(false)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => show(context, text),
      writeErr: (text) => tell(context, text),
      // Capture the message. `handleError` prints it later, with an error ID or as JSON.
      outputError: (text) => (complaint += text),
      getOutHelpWidth: () => width,
      getErrHelpWidth: () => width,
    })
    .addHelpText('after', overview);
  const exit = (code: number): void => {
    exitCode = code;
  };
  addLifecycle(program, context, exit);
  addFaults(program, context);
  addNodes(program, context);
  addImages(program, context);
  addInspect(program, context, exit);
  addAccess(program, context, exit);
  addRun(program, context, exit, runCommand);
  addTry(program, context, exit);
  addDev(program, context, exit);
  addUpgrade(program, context);
  addExport(program, context);
  addCheck(program, context, exit);
  addCloudConfigs(program, context, exit);
  const sorted = sortWords(program, given);
  const words = delimitForeignWords(program, gatherSshOptions(sorted));
  const { command, path } = commandOf(program, words);
  let style = { ...styleOf(words), help: path };
  program.hook('preAction', (_program, chosen) => {
    const { output, verbose } = chosen.opts<{ output?: string; verbose?: boolean }>();
    style = { form: output, verbose: verbose === true, help: path };
  });
  try {
    await program.parseAsync([...words], { from: 'user' });
    return exitCode;
  } catch (error) {
    const said = complaint.trim().replace(/^error: /, '');
    const hinted = await withSuggestion(said, command, words, context);
    return fail(await withMeant(error, path, given), hinted, style, context);
  }
}

/** Returns the subcommand that `args` select, and its path, such as `check run`. */
function commandOf(
  program: Command,
  words: readonly string[],
): { readonly command: Command; readonly path: string } {
  let command = program;
  const path: string[] = [];
  for (const word of words.filter((one) => !one.startsWith('-'))) {
    const next = commandNamed(command, word);
    if (next === undefined) break;
    command = next;
    path.push(next.name());
  }
  // An empty path keeps an error of `corral help` from suggesting `corral help help`.
  return { command, path: path[0] === 'help' ? '' : path.join(' ') };
}

async function withMeant(error: unknown, path: string, given: readonly string[]): Promise<unknown> {
  if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_CLUSTER') return error;
  const { withMeantCluster } = await import('./words/meant-cluster.js');
  return withMeantCluster(error, path, given);
}

/**
 * Converts a system error about one of Corral's directories into a user-facing error. Other system
 * errors stay unchanged, and are reported as bugs.
 */
async function withCause(error: unknown, { home }: Context): Promise<unknown> {
  if (systemErrorCode(error) === undefined || error instanceof CommanderError) return error;
  const { asUnfitFolder } = await import('@corral/cluster');
  return asUnfitFolder(error, home);
}

async function fail(
  error: unknown,
  complaint: string,
  style: ErrorStyle,
  context: Context,
): Promise<number> {
  if (context.signal.aborted) return 130;
  if (error instanceof CommanderError && (error.exitCode === 0 || complaint === '')) {
    return error.exitCode === 0 ? 0 : 2;
  }
  const { UsageError, exitCodeOf, reportError } = await import('./render/error.js');
  const known =
    error instanceof CommanderError
      ? new UsageError(complaint, { code: error.code })
      : await withCause(error, context);
  await reportError(known, context, style);
  return exitCodeOf(known);
}

/**
 * Extracts `-o` and `-v` from the raw arguments, for errors that occur before the options are
 * parsed. Arguments meant for another program are ignored.
 */
function styleOf(words: readonly string[]): ErrorStyle {
  const end = words.findIndex((word) => ['--', 'etcdctl', 'fleetctl'].includes(word));
  const own = end === -1 ? words : words.slice(0, end);
  const given = own.map((word, i) => {
    if (/^(-o|--output)$/.test(word)) return own[i + 1];
    return /^(?:-o=?|--output=)(.+)$/.exec(word)?.[1];
  });
  return { form: given.find((form) => form !== undefined), verbose: own.includes('-v') };
}
