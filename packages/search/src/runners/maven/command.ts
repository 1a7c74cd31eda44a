// Maven's command line: the user's, and the one that runs a single test.
import { basename } from 'node:path';

export type Command = {
  readonly program: string;
  readonly phases: readonly string[];
  /** Each with its value, if that is a word of its own. */
  readonly options: readonly (readonly string[])[];
};

const withValue = new Set(
  [
    '-D --define -P --activate-profiles -f --file -s --settings -gs --global-settings -t --toolchains',
    '-gt --global-toolchains -pl --projects -rf --resume-from -T --threads -b --builder -l --log-file --color',
  ].flatMap((names) => names.split(' ')),
);
/** We read Maven's log, so it has to be whole, plain and in order. */
const changesLog = /^(?:-q$|--quiet$|-l$|--log-file|--color|-T|--threads|-D ?style\.color=)/;
const printsOnly = /^(?:-h|--help|-v|--version)$/;
const selectsModules = /^(?:-pl|--projects|-rf|--resume-from|-N$|--non-recursive)/;
const updates = /^(?:-U|--update-snapshots)$/;

/** Later phases than `test` may run integration tests, which a list of Surefire's tests would miss. */
export function parseCommand([program = '', ...args]: readonly string[]): Command | undefined {
  if (!/^mvnw?$/.test(basename(program))) return undefined;
  const phases: string[] = [];
  const options: string[][] = [];
  for (let word = args.shift(); word !== undefined; word = args.shift()) {
    if (!word.startsWith('-')) phases.push(word);
    else options.push(withValue.has(word) ? [word, ...args.splice(0, 1)] : [word]);
  }
  const isPlain = phases.every((phase) => /^(?:clean|compile|test-compile|test)$/.test(phase));
  if (!isPlain || !phases.includes('test') || options.some(isLike(printsOnly))) return undefined;
  return { program, phases, options: options.filter((option) => !isLike(changesLog)(option)) };
}

export const defines = ({ options }: Command, property: string): boolean =>
  options.some((option) => propertyOf(option) === property);

/** The command's options, with these properties in place of the user's own. */
export function wordsWith(
  command: Command,
  properties: Readonly<Record<string, string>>,
): string[] {
  return [
    command.program,
    '--batch-mode',
    ...command.options.filter((option) => !Object.hasOwn(properties, propertyOf(option))).flat(),
    ...Object.entries(properties).map(([name, value]) => `-D${name}=${value}`),
  ];
}

export function wordsForOne(
  command: Command,
  { hasModules }: { readonly hasModules: boolean },
  execution: { readonly id: string; readonly module: string },
  { selector, runName }: { readonly selector: string; readonly runName: string },
): string[] {
  const options = command.options.filter((option) => !isLike(updates)(option));
  const words = wordsWith(
    { ...command, options },
    {
      test: selector,
      // No property moves the reports, so runs that are under way at once differ in the names of their files.
      'surefire.reportNameSuffix': runName,
      tempDir: runName,
      'surefire.rerunFailingTestsCount': '0',
      'surefire.failIfNoSpecifiedTests': 'false',
      failIfNoTests: 'false',
      trimStackTrace: 'false',
      'maven.main.skip': 'true',
      'maven.resources.skip': 'true',
    },
  );
  const goal = `surefire:test@${execution.id}`;
  // Plugins such as JaCoCo set properties for Surefire in the phase `initialize`.
  if (!hasModules) return [...words, 'initialize', goal];
  // A module finds the classes of another only if that has passed the phase `compile`, if without compiling.
  const modules = options.some(isLike(selectsModules))
    ? []
    : ['-pl', `:${execution.module}`, '-am'];
  return [...words, ...modules, 'compile', goal];
}

const isLike =
  (pattern: RegExp) =>
  (option: readonly string[]): boolean =>
    pattern.test(option[0] ?? '') || pattern.test(option.join(' '));

const propertyOf = (option: readonly string[]): string =>
  /^(?:-D ?|--define[ =])([^=]+)/.exec(option.join(' '))?.[1] ?? '';
