// Parses the command lines of npm, npx, yarn and pnpm, and finds the package in which they run.
import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { listAncestors, readProjectFile, rethrowIfTooLarge } from '../files.js';

type Package = {
  readonly root: string;
  readonly scripts: Readonly<Record<string, string | undefined>>;
  readonly manifest: Readonly<Record<string, unknown>>;
};

export type ManagerCall = {
  /** The index of the script's first argument, or of the name of the program. */
  readonly argsIndex: number;
  /** A flag of the package manager that may change what runs, such as `--workspaces`. */
  readonly unknownFlag: string | undefined;
} & (
  | { readonly kind: 'program' }
  | {
      readonly kind: 'script';
      readonly name: string;
      readonly package: Package;
      readonly runsPreAndPost: boolean;
    }
);

const harmlessFlagPattern =
  /^(-[sqy]|--(silent|quiet|yes|no|no-install|if-present|ignore-scripts|(prefer-)?offline|loglevel=.*|(no-)?color))$/;

export function parseManagerCall(words: readonly string[], cwd: string): ManagerCall | undefined {
  const manager = basename(words[0] ?? '');
  if (!/^(npm|npx|yarn|pnpm)$/.test(manager)) return undefined;
  const flags: string[] = [];
  let index = 1;
  let directory = cwd;
  const skipFlags = (): void => {
    for (let word = words[index]; word?.startsWith('-') === true; word = words[index]) {
      index++;
      if (word === '--') return;
      const [name = '', value] = word.split('=');
      if (/^(--prefix|--cwd|--dir|-C)$/.test(name))
        directory = resolve(cwd, value ?? words[index++] ?? '');
      else flags.push(word);
    }
  };
  const findUnknownFlag = (): string | undefined =>
    flags.find((flag) => !harmlessFlagPattern.test(flag));
  const toProgramCall = (): ManagerCall => ({
    kind: 'program',
    argsIndex: index,
    unknownFlag: directory === cwd ? findUnknownFlag() : '--prefix',
  });

  skipFlags();
  if (manager === 'npx') return toProgramCall();
  const subcommand = words[index] ?? '';
  const isExec = subcommand === 'exec' || subcommand === 'x';
  const isRun = subcommand === 'run' || subcommand === 'run-script';
  if (isExec || isRun) {
    index++;
    skipFlags();
  }
  if (isExec) return toProgramCall();
  const isTest = !isRun && /^(test|t|tst)$/.test(subcommand);
  if (manager === 'npm' && !isRun && !isTest) return undefined;
  const name = isTest ? 'test' : (words[index] ?? '');
  const npmPackage = findPackage(directory);
  // If there is no such script, yarn and pnpm run the program with that name.
  if (npmPackage?.scripts[name] === undefined)
    return manager === 'npm' ? undefined : toProgramCall();
  index++;
  if (manager === 'npm') {
    skipFlags();
    // Unless `--` came first, count the first flag among the script's arguments as a flag of npm. npm does not
    // pass flags before `--` on to the script.
    const rest = words[index - 1] === '--' ? [] : words.slice(index);
    flags.push(...rest.filter((word) => word.startsWith('-')).slice(0, 1));
  } else if (words[index] === '--') index++;
  const isYarnBerry = manager === 'yarn' && existsSync(join(npmPackage.root, '.yarnrc.yml'));
  const runsPreAndPost = !flags.includes('--ignore-scripts') && !isYarnBerry;
  return {
    kind: 'script',
    name,
    package: npmPackage,
    runsPreAndPost,
    argsIndex: index,
    unknownFlag: findUnknownFlag(),
  };
}

export function findPackage(directory: string): Package | undefined {
  const root = listAncestors(directory).find((dir) => existsSync(join(dir, 'package.json')));
  if (root === undefined) return undefined;
  try {
    const manifest = JSON.parse(
      readProjectFile(join(root, 'package.json')).toString(),
    ) as Package['manifest'];
    const scripts = Object.entries(manifest['scripts'] ?? {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === 'string',
    );
    return { root, manifest, scripts: Object.fromEntries(scripts) };
  } catch (error) {
    rethrowIfTooLarge(error);
    // Ignore a broken package.json. The package manager reports it when Corral runs the whole command.
    return undefined;
  }
}

export function findBinDirs(directory: string): readonly string[] {
  return listAncestors(directory)
    .map((dir) => join(dir, 'node_modules', '.bin'))
    .filter((dir) => existsSync(dir));
}

/** Returns the environment variables that npm sets for a script. */
export function createScriptEnv(
  { root, manifest, scripts }: Package,
  name: string,
  initialCwd: string,
): Record<string, string> {
  const flatten = (key: string, value: unknown): [string, string][] => {
    if (value === undefined || value === null) return [];
    if (typeof value !== 'object')
      return [[key, typeof value === 'string' ? value : JSON.stringify(value)]];
    return Object.entries(value).flatMap(([field, child]) => flatten(`${key}_${field}`, child));
  };
  const fields = ['name', 'version', 'config', 'engines'];
  return {
    ...Object.fromEntries(
      fields.flatMap((field) => flatten(`npm_package_${field}`, manifest[field])),
    ),
    INIT_CWD: initialCwd,
    npm_config_local_prefix: root,
    npm_lifecycle_event: name,
    npm_lifecycle_script: scripts[name] ?? '',
    npm_package_json: join(root, 'package.json'),
  };
}
