// The command lines of npm, npx, yarn and pnpm, and the package in which they run.
import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { readProjectFile, rethrowIfTooLarge } from '../files.js';
import { upwardsFrom } from './paths.js';

export type Package = {
  readonly root: string;
  readonly scripts: Readonly<Record<string, string | undefined>>;
  readonly manifest: Readonly<Record<string, unknown>>;
};

export type ManagerCall = {
  /** What the script, or the program, is called with begins at this word. */
  readonly argsAt: number;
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

const harmless =
  /^(-[sqy]|--(silent|quiet|yes|no|no-install|if-present|ignore-scripts|(prefer-)?offline|loglevel=.*|(no-)?color))$/;

export function parseManager(words: readonly string[], cwd: string): ManagerCall | undefined {
  const manager = basename(words[0] ?? '');
  if (!/^(npm|npx|yarn|pnpm)$/.test(manager)) return undefined;
  const flags: string[] = [];
  let at = 1;
  let directory = cwd;
  const skipFlags = (): void => {
    for (let word = words[at]; word?.startsWith('-') === true; word = words[at]) {
      at++;
      if (word === '--') return;
      const [name = '', value] = word.split('=');
      if (/^(--prefix|--cwd|--dir|-C)$/.test(name))
        directory = resolve(cwd, value ?? words[at++] ?? '');
      else flags.push(word);
    }
  };
  const unknownFlag = (): string | undefined => flags.find((flag) => !harmless.test(flag));
  const program = (): ManagerCall => ({
    kind: 'program',
    argsAt: at,
    unknownFlag: directory === cwd ? unknownFlag() : '--prefix',
  });

  skipFlags();
  if (manager === 'npx') return program();
  const verb = words[at] ?? '';
  const isExec = verb === 'exec' || verb === 'x';
  const isRun = verb === 'run' || verb === 'run-script';
  if (isExec || isRun) {
    at++;
    skipFlags();
  }
  if (isExec) return program();
  const isTest = !isRun && /^(test|t|tst)$/.test(verb);
  if (manager === 'npm' && !isRun && !isTest) return undefined;
  const name = isTest ? 'test' : (words[at] ?? '');
  const found = findPackage(directory);
  // yarn and pnpm take the name of a program as well.
  if (found?.scripts[name] === undefined) return manager === 'npm' ? undefined : program();
  at++;
  if (manager === 'npm') {
    skipFlags();
    // npm takes every flag before `--` for itself.
    const rest = words[at - 1] === '--' ? [] : words.slice(at);
    flags.push(...rest.filter((word) => word.startsWith('-')).slice(0, 1));
  } else if (words[at] === '--') at++;
  const isNewYarn = manager === 'yarn' && existsSync(join(found.root, '.yarnrc.yml'));
  const runsPreAndPost = !flags.includes('--ignore-scripts') && !isNewYarn;
  return {
    kind: 'script',
    name,
    package: found,
    runsPreAndPost,
    argsAt: at,
    unknownFlag: unknownFlag(),
  };
}

export function findPackage(directory: string): Package | undefined {
  const root = upwardsFrom(directory).find((one) => existsSync(join(one, 'package.json')));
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
    // The package manager explains a broken file when the whole command runs.
    return undefined;
  }
}

export function binDirectories(directory: string): readonly string[] {
  return upwardsFrom(directory)
    .map((one) => join(one, 'node_modules', '.bin'))
    .filter((one) => existsSync(one));
}

/** What npm sets for a script. */
export function scriptVariables(
  { root, manifest, scripts }: Package,
  name: string,
  startedIn: string,
): Record<string, string> {
  const flatten = (key: string, value: unknown): [string, string][] => {
    if (value === undefined || value === null) return [];
    if (typeof value !== 'object')
      return [[key, typeof value === 'string' ? value : JSON.stringify(value)]];
    return Object.entries(value).flatMap(([inner, one]) => flatten(`${key}_${inner}`, one));
  };
  const fields = ['name', 'version', 'config', 'engines'];
  return {
    ...Object.fromEntries(
      fields.flatMap((field) => flatten(`npm_package_${field}`, manifest[field])),
    ),
    INIT_CWD: startedIn,
    npm_config_local_prefix: root,
    npm_lifecycle_event: name,
    npm_lifecycle_script: scripts[name] ?? '',
    npm_package_json: join(root, 'package.json'),
  };
}
