// Parses a `ginkgo` command line: which suites it runs, how it builds them, and what it passes to them.
import { basename } from 'node:path';
import { findToolArgs } from '../go/tool-args.js';
import { TestListingError } from '../runner.js';

export type Command = {
  /** The `go` program to build with. */
  readonly go: string;
  /** What to test: directories, patterns that end with `/...`, and precompiled binaries. */
  readonly targets: readonly string[];
  readonly isRecursive: boolean;
  /** A suite is skipped if its path contains one of these strings. */
  readonly skippedPackages: readonly string[];
  readonly buildFlags: readonly string[];
  /** The arguments for the test binaries. They are only passed to binaries that use Ginkgo. */
  readonly suiteArgs: readonly string[];
};

const otherCommands =
  /^(?:watch|build|bootstrap|generate|labels|outline|unfocus|version|help|--?h|--?help)$/;
const packagePath = /(?:^|\/)github\.com\/onsi\/ginkgo\/v2\/ginkgo\/?(?:@.+)?$/;

type Scope = 'suite' | 'build' | 'packages' | 'ignored';
type Flag = { readonly scope: Scope; readonly takesValue: boolean };

function defineFlags(scope: Scope, switches: string, withValue: string): [string, Flag][] {
  const entries = (names: string, takesValue: boolean): [string, Flag][] =>
    (names.match(/\S+/g) ?? []).map((name) => [name, { scope, takesValue }]);
  return [...entries(switches, false), ...entries(withValue, true)];
}

const flags = new Map([
  ...defineFlags('packages', 'r', 'skip-package skipPackage'),
  ...defineFlags(
    'suite',
    'dry-run dryRun fail-fast failFast trace',
    'seed focus skip focus-file skip-file label-filter sem-ver-filter timeout grace-period source-root',
  ),
  ...defineFlags(
    'build',
    'race asan msan trimpath a buildvcs linkshared modcacherw',
    'tags vet mod gcflags ldflags asmflags gccgoflags buildmode compiler installsuffix',
  ),
  // These flags control parallelism, order, repeats, reports and profiles. A run of one spec does not need them.
  ...defineFlags(
    'ignored',
    `p randomize-all randomizeAllSpecs randomize-suites randomizeSuites keep-going keepGoing until-it-fails untilItFails
     require-suite requireSuite fail-on-pending failOnPending fail-on-empty no-color noColor v vv succinct progress
     show-node-events github-output silence-skips force-newlines always-emit-ginkgo-writer cover x work
     keep-separate-coverprofiles keep-separate-reports`,
    `procs nodes compilers repeat flake-attempts flakeAttempts poll-progress-after poll-progress-interval
     output-interceptor-mode slow-spec-threshold slowSpecThreshold json-report gojson-report junit-report teamcity-report
     output-dir outputdir covermode coverpkg coverprofile blockprofile blockprofilerate cpuprofile memprofile
     memprofilerate mutexprofile mutexprofilefraction execution-trace`,
  ),
]);

export function isGinkgoRun(command: readonly string[]): boolean {
  const args = findToolArgs(command, 'ginkgo', packagePath);
  return args !== undefined && !otherCommands.test(args[0] ?? '');
}

export function parseCommand(command: readonly string[]): Command {
  const args = findToolArgs(command, 'ginkgo', packagePath) ?? [];
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const rest = args.slice(args[0] === 'run' ? 1 : 0, end);
  const parsedFlags: { scope: Scope; name: string; value: string }[] = [];
  while (rest[0]?.startsWith('-') === true) {
    const [, name = '', attached] = /^--?([^=]*)(?:=(.*))?$/s.exec(rest.shift() ?? '') ?? [];
    const flag = flags.get(name);
    if (flag === undefined) {
      throw new TestListingError(
        `ginkgo's flag --${name} cannot be used when running a single spec`,
      );
    }
    const value = attached ?? (flag.takesValue ? rest.shift() : 'true');
    if (value === undefined) throw new TestListingError(`ginkgo's flag --${name} needs a value`);
    parsedFlags.push({ scope: flag.scope, name, value });
  }
  const misplacedFlag = rest.find((arg) => arg.startsWith('-'));
  if (misplacedFlag !== undefined)
    throw new TestListingError(`ginkgo accepts ${misplacedFlag} only before the packages`);

  const formatFlags = (scope: Scope, prefix: string): string[] =>
    parsedFlags
      .filter((flag) => flag.scope === scope)
      .map(({ name, value }) => `${prefix}${name}=${value}`);
  const findLastValue = (name: RegExp): string =>
    parsedFlags.findLast((flag) => name.test(flag.name))?.value ?? '';
  const [program = ''] = command;
  return {
    go: basename(program) === 'go' ? program : 'go',
    targets: rest.length > 0 ? rest : ['.'],
    isRecursive: /^(?:1|t|true)$/i.test(findLastValue(/^r$/)),
    skippedPackages: findLastValue(/^skip-?package$/i)
      .split(',')
      .filter(Boolean),
    buildFlags: formatFlags('build', '-'),
    suiteArgs: [...formatFlags('suite', '-ginkgo.'), ...args.slice(end + 1)],
  };
}
