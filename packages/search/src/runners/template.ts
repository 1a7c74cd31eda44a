// Any other test runner: a command of the user lists the tests, and the name of one replaces a placeholder.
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
/** After these, a name could be parsed again as code, or quotes follow other rules. */
const indirection = /\b(eval|ssh|su|trap)\b|sh(\s+-\S+)*\s+-\w*c|\$[('[]|\(\(|`|<<|(^|\s)#/;

/** Recognizes every command: one without a placeholder can read the name from $CORRAL_TEST. */
export function templateRunner(listCommand: string): Runner {
  return {
    name: '--list',
    recognizes: () => true,
    async list(command, bench) {
      const wordsFor = templateOf(command);
      const names = await listNames(listCommand, bench);
      return names.map((name) => testOf(name, wordsFor(name)));
    },
  };
}

async function listNames(listCommand: string, bench: RunnerContext): Promise<readonly string[]> {
  const stdoutFile = join(mkdtempSync(join(bench.scratch, 'list-')), 'tests.txt');
  const { code, lines } = await bench.exec({ words: ['sh', '-c', listCommand], stdoutFile });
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

function testOf(name: string, words: readonly string[]): Test {
  return {
    id: name,
    // `module::test`, `Class#test`, `Class.test`, `Test/subtest`
    group: name.replace(/(::|[#./])[^:#./]*$/, ''),
    start: () => ({
      invocation: { words, env: { [testVariable]: name } },
      read: ({ code }) => ({ status: code === 0 ? 'passed' : 'failed' }),
    }),
  };
}

/** Throws TestListingError. */
function templateOf(command: readonly string[]): (name: string) => readonly string[] {
  const parts = command.map((word, at) => {
    if (!word.includes(testPlaceholder) || !isScript(command, at)) {
      return (name: string) => word.split(testPlaceholder).join(name);
    }
    const script = withVariable(word);
    // The shell may be behind a program that drops the environment, such as `sudo`.
    return (name: string) => `${testVariable}='${name.replaceAll("'", `'\\''`)}'; ${script}`;
  });
  return (name) => parts.map((part) => part(name));
}

/** Whether that word is the first operand of a shell with `-c`. */
function isScript(command: readonly string[], at: number): boolean {
  let hasOption = false;
  for (let before = at - 1; before >= 0; before--) {
    const word = command[before] ?? '';
    if (shellName.test(basename(word)) && hasOption) return true;
    const isValue = /^([-+]\w*[oO]|--rcfile|--init-file)$/.test(command[before - 1] ?? '');
    if (!isValue && !/^[-+]/.test(word)) return false;
    hasOption ||= /^-[a-zA-Z]*c/.test(word);
  }
  return false;
}

/** Each placeholder becomes a quoted reference to the variable, whose value a shell does not parse. */
function withVariable(script: string): string {
  if (indirection.test(script.slice(0, script.lastIndexOf(testPlaceholder)))) {
    throw new TestListingError(
      `${testPlaceholder} cannot be quoted safely in this shell script: write "$${testVariable}" instead`,
    );
  }
  const reference = `\${${testVariable}}`;
  const quoted = (text: string, by: string): string => text.split(testPlaceholder).join(by);
  return script.replace(/\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|\{test\}/g, (token) => {
    if (token.startsWith('"')) return quoted(token, reference);
    return quoted(token, token.startsWith("'") ? `'"${reference}"'` : `"${reference}"`);
  });
}
