// Overrides the environment variables that make tests write coverage data and snapshots into the user's
// project. The runs of a fault search have faults or execute only one test, so their output must not replace
// the user's files.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '@corral/cluster';
import { makeDirs } from '@corral/kit';

const coverageDirVariables = ['GOCOVERDIR', 'NODE_V8_COVERAGE'];
const snapshotVariables = ['UPDATE_SNAPSHOT', 'UPDATE_SNAPSHOTS', 'UPDATE_SNAPS', 'UPDATE_EXPECT'];

/** Empties `dir`, or creates it if it is missing. Usually, earlier runs have written nothing to it. */
export function emptyDirectory(dir: string): void {
  if (!existsSync(dir)) makeDirs(dir);
  for (const name of readdirSync(dir)) rmSync(join(dir, name), { recursive: true, force: true });
}

/** Returns an environment that redirects coverage data to `dir`, and turns off snapshot updates. */
export function withoutOutputs(environment: Environment, dir: string): Environment {
  const activeDirVariables = coverageDirVariables.filter((name) => environment[name]);
  return {
    ...environment,
    ...Object.fromEntries(activeDirVariables.map((name) => [name, dir])),
    ...Object.fromEntries(snapshotVariables.map((name) => [name, undefined])),
    // Always set these two variables, because coverage.py and LLVM otherwise write into the working directory.
    COVERAGE_FILE: join(dir, '.coverage'),
    LLVM_PROFILE_FILE: join(dir, '%p.profraw'),
    INSTA_UPDATE: 'no',
  };
}
