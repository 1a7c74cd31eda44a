// Which processes may die for a request: those that the command has started, and never a test runner.
import { basename } from 'node:path';
import { parentOf, sessionOf } from '../machine/processes.js';
import type { Process } from '../machine/processes.js';

const interpreter = /^(python[\d.]*|node|java|ruby|bun|deno|(ba|da)?sh)$/;
/** Options of interpreters whose value is a word of its own, and not the program. */
const withValue = /^(-cp|-classpath|--class-path|-r|--require|--import|--loader|-X|-W)$/;
const runnerName =
  /^(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradlew?|mvnw?)\b|junit|surefire|gradle|\.test$|\.(test|spec)\.\w+$|^test_\w+\.py$|_test\.py$/i;
/** Runners in JavaScript start workers of any name, and some give them a title. */
const runnerPart = /\/node_modules\/(vitest|tinypool|jest[\w-]*|mocha|ava|tap)\/|^node \(vitest/;

/**
 * The nearest process with that word, and what it has started for the request; parents come first. `processes` are the
 * client and its parents.
 */
export function victimsAmong(
  processes: readonly Process[],
  word: string,
): readonly number[] | undefined {
  const mortal = startedByCommand(processes);
  const at = mortal.findIndex(({ words }) => words.some((one) => one.includes(word)));
  const victims = mortal.slice(0, at + 1);
  if (at === -1 || victims.some((one, i) => isTestRunner(one, processes[i + 1]))) return undefined;
  return victims.map(({ pid }) => pid).toReversed();
}

/** Without the command itself, which is our child. */
function startedByCommand(processes: readonly Process[]): readonly Process[] {
  const ours = processes.findIndex(({ pid }) => pid === process.pid);
  if (ours !== -1) return processes.slice(0, Math.max(0, ours - 1));
  // One that went into the background has lost its parents, and is still in the session that the command leads.
  const stranger = processes.findIndex(({ pid }) => {
    const leader = sessionOf(pid);
    return leader === undefined || parentOf(leader) !== process.pid;
  });
  return stranger === -1 ? processes : processes.slice(0, stranger);
}

/** Tests whose clients live in the process of their runner would end with it, and tell nothing. */
export function isTestRunner({ words }: Process, parent: Process | undefined): boolean {
  const [file = ''] = words;
  // Tests in Go often start their own binary once more, as the program.
  if (file.endsWith('.test') && parent?.words[0] === file) return false;
  const program = programOf(words);
  const isNodeTest = basename(file) === 'node' && words.includes('--test');
  return isNodeTest || runnerName.test(basename(program)) || runnerPart.test(program);
}

/** The file that runs, or the script, module or class that its interpreter runs. Other words may be any paths. */
export function programOf([file = '', ...words]: readonly string[]): string {
  if (!interpreter.test(basename(file))) return file;
  const at = words.findIndex(
    (one, i) => !one.startsWith('-') && !withValue.test(words[i - 1] ?? ''),
  );
  const isText = /^-[ce]$/.test(words[at - 1] ?? '');
  return isText ? file : (words[at] ?? file);
}
