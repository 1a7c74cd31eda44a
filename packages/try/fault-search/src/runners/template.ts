// Supports any other test runner. The user's --list command prints the test names. To run a test, Corral
// substitutes its name for `{test}` in the test command.
import { mkdtempSync } from 'node:fs';
import { basename, join } from 'node:path';
import { errorMessage, readLimited } from '@corral/kit';
import { TestListingError } from './runner.js';
import type { Runner, Test, RunnerContext } from './runner.js';

const listBytesMax = 16 * 1024 * 1024;
const testsMax = 100_000;
const testPlaceholder = '{test}';

const testVariable = 'CORRAL_TEST';
const shellName = /^(ba|da|a|k|mk|z)?sh$/;
/**
 * Matches shell constructs such as `eval`, `ssh` and `$(`. A test name cannot be substituted safely after one of
 * these, because the shell could run the name as code or apply different quoting rules.
 */
const indirection = /\b(eval|ssh|su|trap)\b|sh(\s+-\S+)*\s+-\w*c|\$[('[]|\(\(|`|<<|(^|\s)#/;

/**
 * Creates the runner for `--list`. It accepts any command, because a command without `{test}` can still read the
 * test's name from $CORRAL_TEST.
 */
export function templateRunner(listCommand: string): Runner {
  return {
    name: '--list',
    recognizes: () => true,
    async list(command, context) {
      const commandFor = compileTemplate(command);
      const names = await listNames(listCommand, context);
      return names.map((name) => createTest(name, commandFor(name)));
    },
  };
}

async function listNames(listCommand: string, context: RunnerContext): Promise<readonly string[]> {
  const stdoutFile = join(mkdtempSync(join(context.scratch, 'list-')), 'tests.txt');
  const { code, lines } = await context.exec({ words: ['sh', '-c', listCommand], stdoutFile });
  const subject = `the --list command (${listCommand})`;
  if (code !== 0) {
    throw new TestListingError([`${subject} exited with ${code}`, ...lines.slice(-10)].join('\n'));
  }
  const text = await readLimited(stdoutFile, listBytesMax).then(String, (error: unknown) => {
    throw new TestListingError(`cannot read the output of ${subject}: ${errorMessage(error)}`);
  });
  if (text.includes('\0')) {
    throw new TestListingError(
      `${subject} printed NUL bytes; it must print one test per line, in UTF-8`,
    );
  }
  // trim() also removes a carriage return and a byte order mark.
  const names = new Set(text.split('\n').map((line) => line.trim()));
  names.delete('');
  if (names.size === 0) throw new TestListingError(`${subject} printed no tests on stdout`);
  if (names.size > testsMax) {
    const limit = testsMax.toLocaleString('en-US');
    throw new TestListingError(`${subject} printed more than the limit of ${limit} tests`);
  }
  return [...names];
}

function createTest(name: string, command: readonly string[]): Test {
  return {
    id: name,
    // The group is the name without its last part, as in `module::test`, `Class#test`, `Class.test` or `Test/subtest`.
    group: name.replace(/(::|[#./])[^:#./]*$/, ''),
    start: () => ({
      invocation: { words: command, env: { [testVariable]: name } },
      read: ({ code }) => ({ status: code === 0 ? 'passed' : 'failed' }),
    }),
  };
}

/**
 * Returns a function that builds the command for one test. Throws TestListingError if `{test}` cannot be quoted
 * safely.
 */
function compileTemplate(command: readonly string[]): (name: string) => readonly string[] {
  const parts = command.map((arg, index) => {
    if (!arg.includes(testPlaceholder) || !isScript(command, index)) {
      return (name: string) => arg.split(testPlaceholder).join(name);
    }
    const script = replaceWithVariable(arg);
    // Set the variable in the script itself, because a program such as `sudo` may drop the environment.
    return (name: string) => `${testVariable}='${name.replaceAll("'", `'\\''`)}'; ${script}`;
  });
  return (name) => parts.map((part) => part(name));
}

/** Whether the argument at `index` is a shell script, as in `sh -c SCRIPT`. */
function isScript(command: readonly string[], index: number): boolean {
  let hasOption = false;
  for (let previous = index - 1; previous >= 0; previous--) {
    const arg = command[previous] ?? '';
    if (shellName.test(basename(arg)) && hasOption) return true;
    const isValue = /^([-+]\w*[oO]|--rcfile|--init-file)$/.test(command[previous - 1] ?? '');
    if (!isValue && !/^[-+]/.test(arg)) return false;
    hasOption ||= /^-[a-zA-Z]*c/.test(arg);
  }
  return false;
}

/** Replaces each `{test}` with a quoted reference to $CORRAL_TEST. The shell then never parses the name as code. */
function replaceWithVariable(script: string): string {
  if (indirection.test(script.slice(0, script.lastIndexOf(testPlaceholder)))) {
    throw new TestListingError(
      `${testPlaceholder} cannot be substituted safely in this shell script: write "$${testVariable}" instead`,
    );
  }
  const reference = `\${${testVariable}}`;
  const substitute = (text: string, value: string): string =>
    text.split(testPlaceholder).join(value);
  return script.replace(/\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|\{test\}/g, (token) => {
    if (token.startsWith('"')) return substitute(token, reference);
    return substitute(token, token.startsWith("'") ? `'"${reference}"'` : `"${reference}"`);
  });
}
