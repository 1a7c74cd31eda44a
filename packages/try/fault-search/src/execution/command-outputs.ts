// Finds the files that a command writes, by looking only at its command line. This is needed when Corral runs
// the user's command as a whole, and cannot remove its output flags.
import { resolve } from 'node:path';
import { parseManagerCall } from '../runners/javascript/package-managers.js';
import type { RunnerContext } from '../runners/runner.js';
import { splitTokens, unquote } from '../runners/shell-script.js';

export type Command = Pick<RunnerContext, 'cwd' | 'env'> & { readonly words: readonly string[] };

type Word = { readonly text: string; readonly cwd: string };

const flagVariables = ['GOFLAGS', 'PYTEST_ADDOPTS', 'NODE_OPTIONS'];
const reportFlag = new RegExp(
  `^--?(?:test\\.|ginkgo\\.)?(?:${[
    '(?:cover|cpu|mem|block|mutex)profile|(?:json|junit|teamcity)-report|junitfile|jsonfile',
    'junit-?xml|html|report-log|outputFile(?:\\.\\w+)?|test-reporter-destination|logfile',
  ].join('|')})(?:=(.*))?$`,
  's',
);
/**
 * Matches flags that name a report for pytest or cargo, but may name an input file for other programs. Corral
 * must not undo changes to an input file.
 */
const ambiguousFlag = /^--?(?:html|logfile)(?:=|$)/;
const snapshotFlag = /^--(test-update-snapshots|snapshot-update)$/;
/**
 * Matches the flags with which jest and vitest update snapshots. They only count after the name of one of these
 * runners.
 */
const shortSnapshotFlag = /^(-u|--update|--update-?[sS]napshot)(=true|=all)?$/;

/**
 * Matches a shell pipeline that starts with a test or coverage command, so that its redirected output is a
 * report. The redirections of other commands may write source files.
 */
const reportingCommand =
  /^[^|>]*?(?<![^\s/])((go|cargo|mvn|npm|yarn|pnpm|\$ ?\S+) (run )?test|--test|tool cover|py\.?test|unittest|jest|vitest|mocha|ginkgo|gotestsum)( |$)/;

/**
 * Returns the paths of the reports and profiles that the command writes. These are the files that its flags
 * name, and the files to which it redirects a test runner's output.
 */
export function findReportFiles(command: Command): readonly string[] {
  const words = listWords(command);
  const hasRunner = words.some(({ text }) => /(^|\/)(pytest|cargo)$/.test(text));
  const flagPaths = words.flatMap(({ text, cwd }, i) => {
    if (!hasRunner && ambiguousFlag.test(text)) return [];
    const match = reportFlag.exec(text);
    const path = match?.[1] ?? words[i + 1]?.text ?? '';
    return match === null || !isPath(path) ? [] : resolve(cwd, path);
  });
  return [...flagPaths, ...findRedirections(words)];
}

export function removeReportFlags(words: readonly string[]): readonly string[] {
  const isValue = (previous = ''): boolean => reportFlag.test(previous) && !previous.includes('=');
  return words.filter((word, i) => !reportFlag.test(word) && !isValue(words[i - 1]));
}

/**
 * Returns the files that receive a test runner's output through `>` or `tee`. Files that are only appended to
 * are left out, because they keep their contents.
 */
function findRedirections(words: readonly Word[]): readonly string[] {
  let pipeline = '';
  return words.flatMap(({ text, cwd }, i) => {
    pipeline = /^(;|&&|\|\|)$/.test(text) ? '' : `${pipeline}${text} `;
    const path = words[i + 1]?.text ?? '';
    const isReport = /^(>|tee)$/.test(text) && isPath(path) && reportingCommand.test(pipeline);
    return isReport ? resolve(cwd, path) : [];
  });
}

function isPath(text: string): boolean {
  return /^[^-;&|>]/.test(text);
}

/** Returns the flag with which the command would overwrite its snapshots, if it has one. */
export function findSnapshotFlag(command: Command): string | undefined {
  let followsRunner = false;
  for (const { text } of listWords(command)) {
    if (snapshotFlag.test(text) || (followsRunner && shortSnapshotFlag.test(text))) return text;
    if (/(^|\/)(jest|vitest)(\.[cm]?js)?$/.test(text)) followsRunner = true;
    else if (/^[;&|]/.test(text)) followsRunner = false;
  }
  return undefined;
}

function listWords({ words, cwd, env }: Command): readonly Word[] {
  const fromVariables = flagVariables.flatMap((name) => splitText(env[name] ?? ''));
  return expand([...fromVariables, ...words], cwd, []);
}

/**
 * Expands a command line with the words of the `sh -c` scripts and package.json scripts that it runs.
 * `scriptStack` lists the package scripts that are being expanded, to stop a script that calls itself.
 */
function expand(words: readonly string[], cwd: string, scriptStack: readonly string[]): Word[] {
  return words.flatMap((text, i) => {
    if (/^-[a-z]*c$/.test(words[i - 1] ?? '')) return expand(splitText(text), cwd, scriptStack);
    const call = parseManagerCall(words.slice(i), cwd);
    if (call?.kind !== 'script') return [{ text, cwd }];
    const { root, scripts } = call.package;
    const key = `${root} ${call.name}`;
    if (scriptStack.includes(key)) return [];
    return expand(splitText(scripts[call.name] ?? ''), root, [...scriptStack, key]);
  });
}

/** Splits any text into unquoted words and operators. A line break becomes `;`. */
export function splitText(text: string): readonly string[] {
  return splitTokens(text).map((token) => (token === '\n' ? ';' : unquote(token)));
}
