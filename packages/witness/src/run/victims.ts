// Decides which processes a kill fault may kill: only those that the test command started, and
// never a test runner.
import { basename } from 'node:path';
import { parentOf, sessionOf } from '../machine/processes.js';
import type { Process } from '../machine/processes.js';

const interpreter = /^(python[\d.]*|node|java|ruby|bun|deno|(ba|da)?sh)$/;
/** Interpreter options whose value is a separate argument, which must not be mistaken for the program. */
const withValue = /^(-r|--require|--import|--loader|-X|-W)$/;
const javaWithValue =
  /^(-cp|-classpath|-p|--(class-path|(upgrade-)?module-path|add-(opens|exports|modules|reads)|patch-module|limit-modules|enable-native-access|source))$/;
/** Matches `Main`, `com.example.Main`, `module/com.example.Main` or `src/Main.java`. */
const javaMain = /^([\w.]+\/)?(\w+\.)*[A-Z][\w$]*$|\.java$/;
const runnerName =
  /^(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradlew?|mvnw?)\b|junit|surefire|gradle|plexus\.classworlds|^org\.(apache\.maven|mvndaemon)\.|\.test$|\.(test|spec)\.\w+$|^test_\w+\.py$|_test\.py$/i;
/** A test binary of `cargo test` or nextest. Its hash changes with the compiler and its flags. */
const cargoTest = /((?:^|\/)deps\/[\w-]+)-[\da-f]{16}$/;
/** A test binary of `go test`, or of Rust's documentation tests. */
const testBinary = /\.test$|\/rustdoctest\w+\/rust_out$/;
/** The script that a pytest-xdist worker runs with `python -c`. */
const xdistWorker = 'import sys;exec(eval(sys.stdin.readline()))';
/** JavaScript test runners start workers with arbitrary file names, and some set a process title. */
const runnerPart = /\/node_modules\/(vitest|tinypool|jest[\w-]*|mocha|ava|tap)\/|^node \(vitest/;

/**
 * Returns the PIDs from the nearest process whose command line contains `killText` down to the
 * client, parents first. `processes` is the client followed by its ancestors.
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

/**
 * Returns the processes that the test command started. The command itself, a child of this process,
 * is excluded.
 */
function startedByCommand(processes: readonly Process[]): readonly Process[] {
  const ours = processes.findIndex(({ pid }) => pid === process.pid);
  if (ours !== -1) {
    const below = processes.slice(0, ours);
    return below.filter(({ pid }, i) => i < ours - 1 || isAdopted(pid));
  }
  // A process that went into the background has lost its parents, but is still in the session that
  // the command leads.
  const stranger = processes.findIndex(({ pid }) => {
    const leader = sessionOf(pid);
    return leader === undefined || parentOf(leader) !== process.pid;
  });
  return stranger === -1 ? processes : processes.slice(0, stranger);
}

/**
 * Whether `child` is an orphan from a session that the command leads. If Corral is PID 1, it
 * becomes the parent of every such background process.
 */
export function isAdopted(child: number): boolean {
  const leader = sessionOf(child);
  return leader !== undefined && leader !== child && parentOf(leader) === process.pid;
}

/**
 * Test runners must not be killed: tests whose clients run in the runner's process would die with
 * it, and report nothing.
 */
export function isTestRunner({ words }: Process, parent: Process | undefined): boolean {
  const [file = ''] = words;
  // A compiled test often runs its own binary again as the application. That child is not a runner.
  if (testBinary.test(file) || cargoTest.test(file)) return parent?.words[0] !== file;
  if (words.includes(xdistWorker) || file.startsWith('[pytest-xdist ')) return true;
  const program = programOf(words);
  const isNodeTest = basename(file) === 'node' && words.includes('--test');
  return isNodeTest || runnerName.test(basename(program)) || runnerPart.test(program);
}

/**
 * Returns the executable or, for an interpreter, the script, module or class that it runs. Other
 * arguments are ignored, because they may be arbitrary paths.
 */
export function programOf([file = '', ...words]: readonly string[]): string {
  if (!interpreter.test(basename(file))) return file.replace(cargoTest, '$1');
  if (basename(file) === 'java') return javaProgramOf(words) ?? file;
  const at = words.findIndex(
    (one, i) => !one.startsWith('-') && !withValue.test(words[i - 1] ?? ''),
  );
  const isText = /^-[ce]$/.test(words[at - 1] ?? '');
  return isText ? file : (words[at] ?? file);
}

/**
 * Strips the timestamps and random numbers that build tools put in the names of generated jars and
 * argument files.
 */
function javaProgramOf(words: readonly string[]): string | undefined {
  const operands = words.flatMap((one, i) => {
    if (one.startsWith('-') || javaWithValue.test(words[i - 1] ?? '')) return [];
    return [{ word: one, isJar: words[i - 1] === '-jar' }];
  });
  const [first] = operands;
  const main = operands.find(({ word }) => !word.startsWith('@'));
  if (main?.isJar === true) return main.word.replace(/(surefirebooter)[\d_-]+/, '$1');
  if (main !== undefined && (main === first || javaMain.test(main.word))) return main.word;
  // The main class is in an argument file, as when Surefire tests a module.
  return first?.word.slice(1).replace(/[_-]?\d{6}[\d_-]*(?=[^/]*$)/, '');
}
