// Which processes may die for a request: those that the command has started, and never a test runner.
import { basename } from 'node:path';
import { parentOf, sessionOf } from '../machine/processes.js';
import type { Process } from '../machine/processes.js';

const interpreter = /^(python[\d.]*|node|java|ruby|bun|deno|(ba|da)?sh)$/;
/** Options of interpreters whose value is a word of its own, and not the program. */
const withValue = /^(-r|--require|--import|--loader|-X|-W)$/;
const javaWithValue =
  /^(-cp|-classpath|-p|--(class-path|(upgrade-)?module-path|add-(opens|exports|modules|reads)|patch-module|limit-modules|enable-native-access|source))$/;
/** `Main`, `com.example.Main`, `module/com.example.Main` or `src/Main.java`. */
const javaMain = /^([\w.]+\/)?(\w+\.)*[A-Z][\w$]*$|\.java$/;
const runnerName =
  /^(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradlew?|mvnw?)\b|junit|surefire|gradle|plexus\.classworlds|^org\.(apache\.maven|mvndaemon)\.|\.test$|\.(test|spec)\.\w+$|^test_\w+\.py$|_test\.py$/i;
/** Of `cargo test` and nextest. The hash changes with the compiler and its flags. */
const cargoTest = /((?:^|\/)deps\/[\w-]+)-[\da-f]{16}$/;
/** Of `go test`, and of Rust's documentation tests. */
const testBinary = /\.test$|\/rustdoctest\w+\/rust_out$/;
/** What `python -c` runs in a worker of pytest-xdist. */
const xdistWorker = 'import sys;exec(eval(sys.stdin.readline()))';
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
  if (ours !== -1) {
    const below = processes.slice(0, ours);
    return below.filter(({ pid }, i) => i < ours - 1 || isAdopted(pid));
  }
  // One that went into the background has lost its parents, and is still in the session that the command leads.
  const stranger = processes.findIndex(({ pid }) => {
    const leader = sessionOf(pid);
    return leader === undefined || parentOf(leader) !== process.pid;
  });
  return stranger === -1 ? processes : processes.slice(0, stranger);
}

/** Process 1 is also the parent of all that went into the background. They are in a session that the command leads. */
export function isAdopted(child: number): boolean {
  const leader = sessionOf(child);
  return leader !== undefined && leader !== child && parentOf(leader) === process.pid;
}

/** Tests whose clients live in the process of their runner would end with it, and tell nothing. */
export function isTestRunner({ words }: Process, parent: Process | undefined): boolean {
  const [file = ''] = words;
  // Compiled tests often start their own binary once more, as the program.
  if (testBinary.test(file) || cargoTest.test(file)) return parent?.words[0] !== file;
  if (words.includes(xdistWorker) || file.startsWith('[pytest-xdist ')) return true;
  const program = programOf(words);
  const isNodeTest = basename(file) === 'node' && words.includes('--test');
  return isNodeTest || runnerName.test(basename(program)) || runnerPart.test(program);
}

/** The file that runs, or the script, module or class that its interpreter runs. Other words may be any paths. */
export function programOf([file = '', ...words]: readonly string[]): string {
  if (!interpreter.test(basename(file))) return file.replace(cargoTest, '$1');
  if (basename(file) === 'java') return javaProgramOf(words) ?? file;
  const at = words.findIndex(
    (one, i) => !one.startsWith('-') && !withValue.test(words[i - 1] ?? ''),
  );
  const isText = /^-[ce]$/.test(words[at - 1] ?? '');
  return isText ? file : (words[at] ?? file);
}

/** Build tools put a time or a random number into the names of the jars and argument files that they write. */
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
