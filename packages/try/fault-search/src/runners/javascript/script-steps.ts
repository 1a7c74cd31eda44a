// Resolves a package script to the commands that it runs. Follows nested scripts, and strips
// launchers such as `npx` and `cross-env`.
import { basename, resolve } from 'node:path';
import { shellQuote } from '@corral/kit';
import { TestListingError } from '../runner.js';
import { needsShell, splitCommands, splitScript, unquote } from '../shell-script.js';
import { isCoverageTool, findNycPreloads } from './coverage-tools.js';
import { findBinDirs, parseManagerCall, createScriptEnv } from './package-managers.js';
import type { ManagerCall } from './package-managers.js';

type ShellState = {
  readonly cwd: string;
  /** The variables that npm sets. */
  readonly env: Readonly<Record<string, string>>;
  /** Shell words of the form `NAME=value`, not yet expanded. */
  readonly assignments: readonly string[];
  readonly binDirs: readonly string[];
  /** The scripts that are being resolved, each as `directory name`. Used to detect recursion. */
  readonly scriptStack: readonly string[];
  /**
   * The working directories of the nested npm and npx calls through which this command is started, outermost
   * first.
   */
  readonly npmDirs: readonly string[];
  /** The `npmDirs` of the npm call that runs the enclosing `pre` or `post` script. Undefined outside such scripts. */
  readonly hookNpmDirs?: readonly string[];
  /** An earlier command that changed the state of the shell in a way that Corral does not track. */
  readonly untrackedCommand?: string;
};

export type Step = ShellState & {
  /** Shell words, still quoted and not yet expanded. */
  readonly words: readonly string[];
  readonly isRunner: boolean;
  readonly preloads?: readonly string[];
};

type RunnerPredicate = (words: readonly string[], cwd: string) => boolean;

const assignmentPattern = /^[A-Za-z_]\w*=/;

/**
 * Resolves a command to the steps that it runs. A command that does not start a test runner stays a single step,
 * for the shell to run. Throws TestListingError if a script is not supported.
 */
export function resolveSteps(
  words: readonly string[],
  state: ShellState,
  isRunner: RunnerPredicate,
): Step[] {
  const unquotedWords = words.map(unquote);
  const [first = '', ...rest] = words;
  if (assignmentPattern.test(first)) {
    return resolveSteps(rest, { ...state, assignments: [...state.assignments, first] }, isRunner);
  }
  if (isRunner(unquotedWords, state.cwd)) return [{ ...state, words, isRunner: true }];
  const innerSteps = resolveLauncher(words, state, isRunner);
  return innerSteps.some((step) => step.isRunner)
    ? innerSteps
    : [{ ...state, words, isRunner: false }];
}

function resolveLauncher(
  words: readonly string[],
  state: ShellState,
  isRunner: RunnerPredicate,
): Step[] {
  const unquotedWords = words.map(unquote);
  if (/^(cross-env(\.js)?|env|exec)$/.test(basename(unquotedWords[0] ?? ''))) {
    // Rewrite `"NAME=a b"` as `NAME="a b"`. Launchers such as `cross-env` accept both forms, but a shell only
    // treats the second one as an assignment.
    const rest = words.slice(1).map((word) => word.replace(/^(['"])([A-Za-z_]\w*=)/, '$2$1'));
    const count = rest.findIndex((word) => !assignmentPattern.test(word));
    if (count < 0) return [];
    return resolveSteps([...rest.slice(0, count), ...words.slice(count + 1)], state, isRunner);
  }
  if (isCoverageTool(unquotedWords)) return resolveCoverageTool(words, state, isRunner);
  const call = parseManagerCall(unquotedWords, state.cwd);
  if (call === undefined) return [];
  const args = words.slice(call.argsIndex);
  const directory = call.kind === 'script' ? call.package.root : state.cwd;
  const isNpm = /^np[mx]$/.test(basename(unquotedWords[0] ?? ''));
  const callState = isNpm ? { ...state, npmDirs: [...state.npmDirs, directory] } : state;
  const steps =
    call.kind === 'script'
      ? resolveScriptCall(call, args, callState, isRunner)
      : resolveSteps(
          unquotedWords[0] === 'npx' ? args : removeSeparator(args),
          { ...callState, binDirs: [...findBinDirs(state.cwd), ...state.binDirs] },
          isRunner,
        );
  if (call.unknownFlag !== undefined && steps.some((step) => step.isRunner)) {
    throw new TestListingError(
      `${unquotedWords[0]} is called with ${call.unknownFlag}, which may change what it runs`,
    );
  }
  return steps;
}

function resolveCoverageTool(
  words: readonly string[],
  state: ShellState,
  isRunner: RunnerPredicate,
): Step[] {
  // Find the command that the coverage tool wraps. Corral does not know which of the tool's flags take a value, so
  // it tries each word as the start of the command.
  for (let index = 1; index < words.length; index++) {
    if (isCoverageTool(words.slice(index).map(unquote))) continue;
    const steps = resolveSteps(removeSeparator(words.slice(index)), state, isRunner);
    if (!steps.some((step) => step.isRunner)) continue;
    const preloads = findNycPreloads(words.slice(0, index).map(unquote), state.cwd);
    return steps.map((step) => ({ ...step, preloads }));
  }
  return [];
}

/** Removes the `--` that a launcher consumes. For example, `npm exec mocha -- -b` runs `mocha -b`. */
function removeSeparator(words: readonly string[]): readonly string[] {
  const isManager = /^(npm|yarn|pnpm)$/.test(words[0] ?? '');
  return isManager || !words.includes('--') ? words : words.toSpliced(words.indexOf('--'), 1);
}

function resolveScriptCall(
  call: ManagerCall & { kind: 'script' },
  args: readonly string[],
  callerState: ShellState,
  isRunner: RunnerPredicate,
): Step[] {
  const { root, scripts } = call.package;
  const names = call.runsPreAndPost
    ? [`pre${call.name}`, call.name, `post${call.name}`]
    : [call.name];
  return names.flatMap((name) => {
    const script = scripts[name];
    if (script === undefined) return [];
    const key = `${root} ${name}`;
    if (callerState.scriptStack.includes(key))
      throw new TestListingError(`the script "${name}" calls itself`);
    const state = {
      ...callerState,
      cwd: root,
      env: { ...callerState.env, ...createScriptEnv(call.package, name, callerState.cwd) },
      binDirs: [...findBinDirs(root), ...callerState.binDirs],
      scriptStack: [...callerState.scriptStack, key],
      ...(name !== call.name && { hookNpmDirs: callerState.npmDirs }),
    };
    const text = name === call.name ? [script, ...args].join(' ') : script;
    return resolveScript(text, `the script "${name}"`, state, isRunner);
  });
}

function resolveScript(
  text: string,
  scriptLabel: string,
  initialState: ShellState,
  isRunner: RunnerPredicate,
): Step[] {
  let commands;
  try {
    commands = splitScript(text, scriptLabel);
  } catch (error) {
    const steps = splitCommands(text).flatMap((words) =>
      resolveSteps(words, initialState, isRunner),
    );
    if (steps.some((step) => step.isRunner)) throw error;
    return [{ ...initialState, words: ['sh', '-c', shellQuote(text)], isRunner: false }];
  }
  let state = initialState;
  return commands.flatMap((words) => {
    const [first = '', ...args] = words;
    if (first === 'export' && args.every((word) => assignmentPattern.test(word))) {
      state = { ...state, assignments: [...state.assignments, ...args] };
      return [];
    }
    if (first === 'cd' && args.length === 1 && !args.some(needsShell)) {
      state = { ...state, cwd: resolve(state.cwd, ...args.map(unquote)) };
      return [];
    }
    const steps = resolveSteps(words, state, isRunner);
    const changesShell = /^(cd|pushd|export|unset|source|\.|set|eval|ulimit|umask|trap)$/.test(
      first,
    );
    if (changesShell || words.every((word) => assignmentPattern.test(word))) {
      state = { ...state, untrackedCommand: words.join(' ') };
    }
    return steps;
  });
}
