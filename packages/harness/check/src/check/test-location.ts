// Names the directory for the results of a failed vitest test, and the command that repeats the test.
import { createHash, randomInt } from 'node:crypto';
import { join, relative } from 'node:path';
import { ClusterError, shellQuote } from '@corral/kit';

const fileNameLengthMax = 80;

export const seed = readSeed(process.env['CORRAL_SEED']);

/** A test or a suite of vitest. */
export type Task = {
  readonly name: string;
  readonly suite?: Task | undefined;
  readonly file?: { readonly tasks: readonly Task[] };
  /** The tests and suites inside a suite. Undefined for a test. */
  readonly tasks?: readonly Task[];
};

/**
 * Parses the value of CORRAL_SEED. Returns a random seed if `text` is empty. Throws `ClusterError` E_CONFIG
 * if it is invalid.
 */
export function readSeed(text = ''): number {
  if (text === '') return randomInt(1_000_000);
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new ClusterError('E_CONFIG', `CORRAL_SEED=${text}: expected a non-negative integer`);
}

/**
 * Returns the directory for a test's results, and the command that reruns the test. Without a `task`, the
 * command reruns the whole file.
 */
export function locateTestResults(
  testPath: string,
  task: Task | undefined,
): { readonly dir: string; readonly reproduceCommand: string } {
  const file = relative(process.cwd(), testPath);
  const dir = join('test-results', toFileName(file), task ? toUniqueDirName(task) : 'test');
  const filter = task === undefined ? '' : ` -t ${shellQuote(toNamePattern(listTitles(task)))}`;
  const selection = ['CORRAL_RUNTIME', 'CORRAL_STORE', 'CORRAL_REPLACE', 'CORRAL_API']
    .filter((variable) => (process.env[variable] ?? '') !== '')
    .map((variable) => `${variable}=${shellQuote(process.env[variable] ?? '')} `)
    .join('');
  const reproduceCommand = `${selection}CORRAL_SEED=${seed} npx vitest run ${shellQuote(file)}${filter}`;
  return { dir, reproduceCommand };
}

/**
 * Returns a directory name made from the test's titles. If several tests in a file would get the same name,
 * the later ones get a suffix such as `+2`. The comparison ignores case, as macOS does for file names.
 */
function toUniqueDirName(test: Task): string {
  const toDirName = (task: Task): string => toFileName(listTitles(task).join(' '));
  const name = toDirName(test);
  const position = listTests(test.file?.tasks ?? [])
    .filter((other) => toDirName(other).toLowerCase() === name.toLowerCase())
    .indexOf(test);
  return position > 0 ? `${name}+${position + 1}` : name;
}

/**
 * Converts `text` to a safe file name. A name that is too long is shortened and ends with a hash, so that
 * texts with the same beginning stay distinct.
 */
function toFileName(text: string): string {
  const name = text.replace(/[^\w.]+/g, '-').replace(/^\.*$/, 'test');
  if (name.length <= fileNameLengthMax) return name;
  const hash = createHash('sha256').update(text).digest('hex').slice(0, 6);
  return `${name.slice(0, fileNameLengthMax)}-${hash}`;
}

function listTests(tasks: readonly Task[]): readonly Task[] {
  return tasks.flatMap((task) => (task.tasks === undefined ? task : listTests(task.tasks)));
}

function listTitles(task: Task | undefined): readonly string[] {
  return task === undefined ? [] : [...listTitles(task.suite), task.name];
}

/** Returns a regular expression for a test's full name. vitest 4 joins the titles with " ", and vitest 5 with " > ". */
function toNamePattern(titles: readonly string[]): string {
  const escape = (title: string): string =>
    title
      .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
      .replace(/\p{Cc}/gu, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return `^${titles.map(escape).join(' (> )?')}$`;
}
