// Decides which processes a kill fault may kill: only those that the test command started, and
// never a test runner.
import { basename } from 'node:path';
import { getParentPid, getSessionId } from '../host/processes.js';
import type { ProcessInfo } from '../host/processes.js';

/**
 * Matches the file name of an interpreter. `Python` is included because the framework builds on macOS run as
 * `Python.app/Contents/MacOS/Python`.
 */
const interpreterPattern = /^([Pp]ython[\d.]*[tT]?|node|java|ruby|bun|deno|(ba|da)?sh)$/;
/** Interpreter options whose value is a separate argument, which must not be mistaken for the program. */
const optionWithValuePattern = /^(-r|--require|--import|--loader|-X|-W)$/;
const javaOptionWithValuePattern =
  /^(-cp|-classpath|-p|--(class-path|(upgrade-)?module-path|add-(opens|exports|modules|reads)|patch-module|limit-modules|enable-native-access|source))$/;
/** Matches `Main`, `com.example.Main`, `module/com.example.Main` or `src/Main.java`. */
const javaMainClassPattern = /^([\w.]+\/)?(\w+\.)*[A-Z][\w$]*$|\.java$/;
const runnerNamePattern =
  /^(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradlew?|mvnw?)\b|junit|surefire|gradle|plexus\.classworlds|^org\.(apache\.maven|mvndaemon)\.|\.test$|\.(test|spec)\.\w+$|^test_\w+\.py$|_test\.py$/i;
/**
 * Matches a test binary of `cargo test` or nextest. The hash at the end of its name changes with the compiler
 * and its flags.
 */
const cargoTestPattern = /((?:^|\/)deps\/[\w-]+)-[\da-f]{16}$/;
/** A test binary of `go test`, or of Rust's documentation tests. */
const testBinaryPattern = /\.test$|\/rustdoctest\w+\/rust_out$/;
/** The script that a pytest-xdist worker runs with `python -c`. */
const xdistWorkerScript = 'import sys;exec(eval(sys.stdin.readline()))';
/** Recognizes JavaScript test workers by their package directory, since their file names vary. */
const runnerModulePattern = /\/node_modules\/(vitest|tinypool|jest[\w-]*|mocha|ava|tap)\//;
/**
 * Matches the process title of a test worker. Apply it to the joined command line, because macOS splits a title
 * into arguments at its spaces.
 */
const runnerTitlePattern = /^(node \(vitest|\[pytest-xdist )/;

/**
 * Returns the PIDs that a kill fault should kill, parents first. `processes` lists the client and then its
 * ancestors, and the result covers them up to the first process whose command line contains `killText`. Returns
 * undefined if no process matches, or if a test runner would be killed.
 */
export function findKillablePids(
  processes: readonly ProcessInfo[],
  killText: string,
): readonly number[] | undefined {
  const candidates = filterStartedByCommand(processes);
  const index = findMatchIndex(candidates, killText);
  const targets = candidates.slice(0, index + 1);
  if (index === -1 || targets.some((target, i) => isTestRunner(target, processes[i + 1])))
    return undefined;
  return targets.map(({ pid }) => pid).toReversed();
}

/**
 * Returns the index of the first process with an argument that contains `text`. If there is none, searches the
 * joined command lines, because on macOS an argument with spaces may appear as several arguments.
 */
function findMatchIndex(processes: readonly ProcessInfo[], text: string): number {
  const index = processes.findIndex(({ args }) => args.some((arg) => arg.includes(text)));
  return index === -1 ? processes.findIndex(({ args }) => args.join(' ').includes(text)) : index;
}

/**
 * Returns the processes that the test command has started. The test command itself, which is a child of
 * Corral's process, is left out.
 */
function filterStartedByCommand(processes: readonly ProcessInfo[]): readonly ProcessInfo[] {
  const selfIndex = processes.findIndex(({ pid }) => pid === process.pid);
  if (selfIndex !== -1) {
    const descendants = processes.slice(0, selfIndex);
    return descendants.filter(({ pid }, i) => i < selfIndex - 1 || isAdoptedOrphan(pid));
  }
  // Corral is not among the ancestors of a background process that has been reparented. Recognize such a
  // process by its session, whose leader is the test command.
  const outsiderIndex = processes.findIndex(({ pid }) => {
    const leader = getSessionId(pid);
    return leader === undefined || getParentPid(leader) !== process.pid;
  });
  return outsiderIndex === -1 ? processes : processes.slice(0, outsiderIndex);
}

/**
 * Whether `child` is a background process from the test command's session. When Corral runs as PID
 * 1, it adopts such orphans, so they look like its direct children.
 */
export function isAdoptedOrphan(child: number): boolean {
  const leader = getSessionId(child);
  return leader !== undefined && leader !== child && getParentPid(leader) === process.pid;
}

/**
 * Whether the process is a test runner. A test runner must not be killed even if it is the client, because its
 * tests would then report no result.
 */
export function isTestRunner({ args }: ProcessInfo, parent: ProcessInfo | undefined): boolean {
  const [file = ''] = args;
  // A compiled test often runs its own binary again as the application. That child is not a runner.
  if (testBinaryPattern.test(file) || cargoTestPattern.test(file)) return parent?.args[0] !== file;
  const commandLine = args.join(' ');
  if (commandLine.includes(xdistWorkerScript) || runnerTitlePattern.test(commandLine)) return true;
  const program = getProgramName(args);
  const isNodeTest = basename(file) === 'node' && args.includes('--test');
  return (
    isNodeTest || runnerNamePattern.test(basename(program)) || runnerModulePattern.test(program)
  );
}

/**
 * Returns the executable or, for an interpreter, the script, module or class that it runs. Other
 * arguments are ignored, because they may be arbitrary paths.
 */
export function getProgramName([file = '', ...args]: readonly string[]): string {
  const commandLine = [file, ...args].join(' ').trimEnd();
  if (runnerTitlePattern.test(commandLine)) return commandLine;
  if (!interpreterPattern.test(basename(file))) return file.replace(cargoTestPattern, '$1');
  if (basename(file) === 'java') return getJavaProgramName(args) ?? file;
  const index = args.findIndex(
    (arg, i) => !arg.startsWith('-') && !optionWithValuePattern.test(args[i - 1] ?? ''),
  );
  const isInlineScript = /^-[ce]$/.test(args[index - 1] ?? '');
  return isInlineScript ? file : (args[index] ?? file);
}

/**
 * Returns the jar, main class or argument file of a `java` command. Strips the timestamps and
 * random numbers that build tools put in generated file names.
 */
function getJavaProgramName(args: readonly string[]): string | undefined {
  const operands = args.flatMap((arg, i) => {
    if (arg.startsWith('-') || javaOptionWithValuePattern.test(args[i - 1] ?? '')) return [];
    return [{ arg, isJar: args[i - 1] === '-jar' }];
  });
  const [first] = operands;
  const main = operands.find(({ arg }) => !arg.startsWith('@'));
  if (main?.isJar === true) return main.arg.replace(/(surefirebooter)[\d_-]+/, '$1');
  if (main !== undefined && (main === first || javaMainClassPattern.test(main.arg)))
    return main.arg;
  // Fall back to the name of the `@` argument file that holds the main class, as when Surefire tests a module.
  return first?.arg.slice(1).replace(/[_-]?\d{6}[\d_-]*(?=[^/]*$)/, '');
}
