// Parses the user's Maven command line, and builds the one that runs a single test.
import { basename } from 'node:path';

export type Command = {
  readonly program: string;
  readonly phases: readonly string[];
  /** Each option, followed by its value if that is a separate argument. */
  readonly options: readonly (readonly string[])[];
};

const optionsWithValue = new Set(
  [
    '-D --define -P --activate-profiles -f --file -s --settings -gs --global-settings -t --toolchains',
    '-gt --global-toolchains -pl --projects -rf --resume-from -T --threads -b --builder -l --log-file --color',
  ].flatMap((names) => names.split(' ')),
);
/**
 * Matches the options that change Maven's log. They are removed, because Corral needs a complete, plain, ordered
 * log.
 */
const logOptionPattern = /^(?:-q$|--quiet$|-l$|--log-file|--color|-T|--threads|-D ?style\.color=)/;
const infoOptionPattern = /^(?:-h|--help|-v|--version)$/;
const moduleOptionPattern = /^(?:-pl|--projects|-rf|--resume-from|-N$|--non-recursive)/;
const updateOptionPattern = /^(?:-U|--update-snapshots)$/;

/**
 * Parses a `mvn test` command, and returns undefined for any other. Phases after `test` are not supported, because
 * they may run integration tests that Surefire does not list.
 */
export function parseCommand([program = '', ...args]: readonly string[]): Command | undefined {
  if (!/^mvnw?$/.test(basename(program))) return undefined;
  const phases: string[] = [];
  const options: string[][] = [];
  for (let arg = args.shift(); arg !== undefined; arg = args.shift()) {
    if (!arg.startsWith('-')) phases.push(arg);
    else options.push(optionsWithValue.has(arg) ? [arg, ...args.splice(0, 1)] : [arg]);
  }
  const hasOnlyTestPhases = phases.every((phase) =>
    /^(?:clean|compile|test-compile|test)$/.test(phase),
  );
  if (
    !hasOnlyTestPhases ||
    !phases.includes('test') ||
    options.some(matchesOption(infoOptionPattern))
  )
    return undefined;
  return {
    program,
    phases,
    options: options.filter((option) => !matchesOption(logOptionPattern)(option)),
  };
}

export const definesProperty = ({ options }: Command, property: string): boolean =>
  options.some((option) => parsePropertyName(option) === property);

/** Returns the program and its options. `properties` override those that the user defined. */
export function toCommandLine(
  command: Command,
  properties: Readonly<Record<string, string>>,
): string[] {
  return [
    command.program,
    '--batch-mode',
    // Turn off JaCoCo, which would add the runs of a search to the user's coverage data.
    '-Djacoco.skip=true',
    ...command.options
      .filter((option) => !Object.hasOwn(properties, parsePropertyName(option)))
      .flat(),
    ...Object.entries(properties).map(([name, value]) => `-D${name}=${value}`),
  ];
}

export function toSingleTestCommandLine(
  command: Command,
  { hasModules }: { readonly hasModules: boolean },
  execution: { readonly id: string; readonly module: string },
  { selector, runName }: { readonly selector: string; readonly runName: string },
): string[] {
  const options = command.options.filter((option) => !matchesOption(updateOptionPattern)(option));
  const commandLine = toCommandLine(
    { ...command, options },
    {
      test: selector,
      // Give each run's reports their own file names. Concurrent runs write to the same reports directory, and
      // Surefire has no property to change that directory.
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
  // Run the `initialize` phase first, because plugins such as JaCoCo set properties for Surefire in it.
  if (!hasModules) return [...commandLine, 'initialize', goal];
  // In a project with several modules, run the `compile` phase too, even though compilation is skipped. Maven only
  // finds the classes of another module once that module has gone through the `compile` phase.
  const modules = options.some(matchesOption(moduleOptionPattern))
    ? []
    : ['-pl', `:${execution.module}`, '-am'];
  return [...commandLine, ...modules, 'compile', goal];
}

const matchesOption =
  (pattern: RegExp) =>
  (option: readonly string[]): boolean =>
    pattern.test(option[0] ?? '') || pattern.test(option.join(' '));

const parsePropertyName = (option: readonly string[]): string =>
  /^(?:-D ?|--define[ =])([^=]+)/.exec(option.join(' '))?.[1] ?? '';
