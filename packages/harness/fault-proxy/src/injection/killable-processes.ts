// Decides which processes a kill fault may kill: only those that the test command started, and
// never a test runner.
import { basename } from 'node:path';
import { getParentPid, getSessionId } from '../host/processes.js';
import type { ProcessInfo } from '../host/processes.js';

/** The framework builds of Python on macOS run as `Python.app/Contents/MacOS/Python`. */
const interpreterPattern = /^([Pp]ython[\d.]*[tT]?|node|java|ruby|bun|deno|(ba|da)?sh)$/;
/** Interpreter options whose value is a separate argument, which must not be mistaken for the program. */
const optionWithValuePattern = /^(-r|--require|--import|--loader|-X|-W)$/;
const javaOptionWithValuePattern =
  /^(-cp|-classpath|-p|--(class-path|(upgrade-)?module-path|add-(opens|exports|modules|reads)|patch-module|limit-modules|enable-native-access|source))$/;
/** Matches `Main`, `com.example.Main`, `module/com.example.Main` or `src/Main.java`. */
const javaMainClassPattern = /^([\w.]+\/)?(\w+\.)*[A-Z][\w$]*$|\.java$/;
const runnerNamePattern =
  /^(py\.?test|unittest|vitest|jest|mocha|ava|tap|tox|ctest|gradlew?|mvnw?)\b|junit|surefire|gradle|plexus\.classworlds|^org\.(apache\.maven|mvndaemon)\.|\.test$|\.(test|spec)\.\w+$|^test_\w+\.py$|_test\.py$/i;
/** A test binary of `cargo test` or nextest. Its hash changes with the compiler and its flags. */
const cargoTestPattern = /((?:^|\/)deps\/[\w-]+)-[\da-f]{16}$/;
/** A test binary of `go test`, or of Rust's documentation tests. */
const testBinaryPattern = /\.test$|\/rustdoctest\w+\/rust_out$/;
/** The script that a pytest-xdist worker runs with `python -c`. */
const xdistWorkerScript = 'import sys;exec(eval(sys.stdin.readline()))';
/** Recognizes JavaScript test workers by their package directory, since their file names vary. */
const runnerModulePattern = /\/node_modules\/(vitest|tinypool|jest[\w-]*|mocha|ava|tap)\//;
/** The process titles of test workers. Match the joined command line, because macOS splits a title at its spaces. */
const runnerTitlePattern = /^(node \(vitest|\[pytest-xdist )/;

/**
 * `processes` lists the client and then its ancestors. Returns their PIDs up to the first process
 * whose command line contains `killText`, parents first. Returns undefined if none matches, or if a
 * test runner would be killed.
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

/** Prefers a match within one argument. On macOS, an argument that contains spaces may appear as several. */
function findMatchIndex(processes: readonly ProcessInfo[], text: string): number {
  const index = processes.findIndex(({ args }) => args.some((arg) => arg.includes(text)));
  return index === -1 ? processes.findIndex(({ args }) => args.join(' ').includes(text)) : index;
}

/** Excludes the test command itself, which is a child of this process. */
function filterStartedByCommand(processes: readonly ProcessInfo[]): readonly ProcessInfo[] {
  const selfIndex = processes.findIndex(({ pid }) => pid === process.pid);
  if (selfIndex !== -1) {
    const descendants = processes.slice(0, selfIndex);
    return descendants.filter(({ pid }, i) => i < selfIndex - 1 || isAdopted(pid));
  }
  // A background process was reparented, so this process is not among its ancestors. Recognize it
  // by its session, which the test command leads.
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
export function isAdopted(child: number): boolean {
  const leader = getSessionId(child);
  return leader !== undefined && leader !== child && getParentPid(leader) === process.pid;
}

/** A test runner must not be killed even if it is the client, because its tests would then report no result. */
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
  // The main class is in an argument file, as when Surefire tests a module.
  return first?.arg.slice(1).replace(/[_-]?\d{6}[\d_-]*(?=[^/]*$)/, '');
}
