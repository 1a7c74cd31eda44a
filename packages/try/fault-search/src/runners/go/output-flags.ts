// Keeps `go test` from writing profiles and artifacts into the user's project.
import type { RunnerContext } from '../runner.js';

const outputFlag = /^--?(?:test\.)?((?:cover|cpu|mem|block|mutex)profile|trace|outputdir)(=|$)/;

export function removeOutputFlags(args: readonly string[]): readonly string[] {
  return args.filter(
    (arg, i) => !outputFlag.test(arg) && outputFlag.exec(args[i - 1] ?? '')?.[2] !== '',
  );
}

/**
 * Returns the flags that turn off profiles and redirect other output files to the scratch directory, even if
 * GOFLAGS requests them. An empty `-coverprofile` writes no file, but still builds the tests with coverage, as
 * the user's command does.
 */
export function overrideOutputFlags(
  args: readonly string[],
  { env, scratch }: Pick<RunnerContext, 'env' | 'scratch'>,
): readonly string[] {
  const flags = [...(env['GOFLAGS'] ?? '').split(/[\s'"]+/), ...args];
  const names = new Set(flags.flatMap((flag) => outputFlag.exec(flag)?.[1] ?? []));
  names.delete('outputdir');
  return [...[...names].map((name) => `-${name}=`), `-outputdir=${scratch}`];
}
