// The commands that a package script comes down to, with nested scripts resolved and launchers taken off.
import { basename, resolve } from 'node:path';
import { shellQuote } from '@corral/kit';
import { TestListingError } from '../runner.js';
import { isCoverageTool, preloadsOf } from './coverage-tools.js';
import { binDirectories, parseManager, scriptVariables } from './package-managers.js';
import type { ManagerCall } from './package-managers.js';
import { needsShell, splitScript, unquote } from './shell-script.js';

export type Context = {
  readonly cwd: string;
  /** What npm sets. */
  readonly env: Readonly<Record<string, string>>;
  /** `NAME=value`, as written. */
  readonly assignments: readonly string[];
  readonly bins: readonly string[];
  /** The scripts that led here, as `directory name`. */
  readonly scripts: readonly string[];
  /** A step before it changed the shell in a way that is not followed here. */
  readonly obscuredBy?: string;
};

export type Step = Context & {
  /** As written, for a shell. */
  readonly words: readonly string[];
  readonly isRunner: boolean;
  readonly preloads?: readonly string[];
};

export type IsRunner = (words: readonly string[], cwd: string) => boolean;

const assignment = /^[A-Za-z_]\w*=/;

/** Throws TestListingError only where a runner is involved. Other steps are left to the shell. */
export function stepsOf(words: readonly string[], context: Context, isRunner: IsRunner): Step[] {
  const plain = words.map(unquote);
  const [first = '', ...rest] = words;
  if (assignment.test(first)) {
    return stepsOf(rest, { ...context, assignments: [...context.assignments, first] }, isRunner);
  }
  if (isRunner(plain, context.cwd)) return [{ ...context, words, isRunner: true }];
  const inner = stepsBehindLauncher(words, context, isRunner);
  return inner.some((step) => step.isRunner) ? inner : [{ ...context, words, isRunner: false }];
}

function stepsBehindLauncher(
  words: readonly string[],
  context: Context,
  isRunner: IsRunner,
): Step[] {
  const plain = words.map(unquote);
  if (/^(cross-env(\.js)?|env|exec)$/.test(basename(plain[0] ?? ''))) {
    // These take `"NAME=a b"` as well, which is no assignment to a shell.
    const rest = words.slice(1).map((word) => word.replace(/^(['"])([A-Za-z_]\w*=)/, '$2$1'));
    const count = rest.findIndex((word) => !assignment.test(word));
    if (count < 0) return [];
    return stepsOf([...rest.slice(0, count), ...words.slice(count + 1)], context, isRunner);
  }
  if (isCoverageTool(plain)) return stepsBehindCoverage(words, context, isRunner);
  const call = parseManager(plain, context.cwd);
  if (call === undefined) return [];
  const args = words.slice(call.argsAt);
  const steps =
    call.kind === 'script'
      ? stepsOfCall(call, args, context, isRunner)
      : stepsOf(
          plain[0] === 'npx' ? args : withoutSeparator(args),
          { ...context, bins: [...binDirectories(context.cwd), ...context.bins] },
          isRunner,
        );
  if (call.unknownFlag !== undefined && steps.some((step) => step.isRunner)) {
    throw new TestListingError(
      `${plain[0]} is called with ${call.unknownFlag}, which may change what it runs`,
    );
  }
  return steps;
}

function stepsBehindCoverage(
  words: readonly string[],
  context: Context,
  isRunner: IsRunner,
): Step[] {
  // Which flags take a value is the tool's business: the command begins where one is recognized.
  for (let at = 1; at < words.length; at++) {
    if (isCoverageTool(words.slice(at).map(unquote))) continue;
    const steps = stepsOf(withoutSeparator(words.slice(at)), context, isRunner);
    if (!steps.some((step) => step.isRunner)) continue;
    const preloads = preloadsOf(words.slice(0, at).map(unquote), context.cwd);
    return steps.map((step) => ({ ...step, preloads }));
  }
  return [];
}

/** `npm exec mocha -- -b` and `istanbul cover _mocha -- -b` both run `mocha -b`. */
function withoutSeparator(words: readonly string[]): readonly string[] {
  const isManager = /^(npm|yarn|pnpm)$/.test(words[0] ?? '');
  return isManager || !words.includes('--') ? words : words.toSpliced(words.indexOf('--'), 1);
}

function stepsOfCall(
  call: ManagerCall & { kind: 'script' },
  args: readonly string[],
  outer: Context,
  isRunner: IsRunner,
): Step[] {
  const { root, scripts } = call.package;
  const names = call.runsPreAndPost
    ? [`pre${call.name}`, call.name, `post${call.name}`]
    : [call.name];
  return names.flatMap((name) => {
    const script = scripts[name];
    if (script === undefined) return [];
    const key = `${root} ${name}`;
    if (outer.scripts.includes(key))
      throw new TestListingError(`the script "${name}" calls itself`);
    const context = {
      ...outer,
      cwd: root,
      env: { ...outer.env, ...scriptVariables(call.package, name, outer.cwd) },
      bins: [...binDirectories(root), ...outer.bins],
      scripts: [...outer.scripts, key],
    };
    const text = name === call.name ? [script, ...args].join(' ') : script;
    return stepsOfScript(text, `the script "${name}"`, context, isRunner);
  });
}

function stepsOfScript(text: string, owner: string, start: Context, isRunner: IsRunner): Step[] {
  let commands;
  try {
    commands = splitScript(text, owner);
  } catch (error) {
    const pieces = text.split(/[&|;<>()\n]+/).map((piece) => piece.trim().split(/\s+/));
    const steps = pieces.flatMap((words) => stepsOf(words, start, isRunner));
    if (steps.some((step) => step.isRunner)) throw error;
    return [{ ...start, words: ['sh', '-c', shellQuote(text)], isRunner: false }];
  }
  let context = start;
  return commands.flatMap((words) => {
    const [first = '', ...args] = words;
    if (first === 'export' && args.every((word) => assignment.test(word))) {
      context = { ...context, assignments: [...context.assignments, ...args] };
      return [];
    }
    if (first === 'cd' && args.length === 1 && !args.some(needsShell)) {
      context = { ...context, cwd: resolve(context.cwd, ...args.map(unquote)) };
      return [];
    }
    const steps = stepsOf(words, context, isRunner);
    const changesShell = /^(cd|pushd|export|unset|source|\.|set|eval|ulimit|umask|trap)$/.test(
      first,
    );
    if (changesShell || words.every((word) => assignment.test(word))) {
      context = { ...context, obscuredBy: words.join(' ') };
    }
    return steps;
  });
}
