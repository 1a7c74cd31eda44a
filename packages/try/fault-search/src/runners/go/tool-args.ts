// Recognizes the ways to start a tool that is written in Go: as an installed program, with `go run` or with `go tool`.
import { basename } from 'node:path';

/** Returns the tool's arguments, or undefined if the command starts another program. */
export function findToolArgs(
  [program = '', ...rest]: readonly string[],
  name: string,
  packagePath: RegExp,
): string[] | undefined {
  // Accept a version suffix, because Makefiles often install a tool under a name such as bin/ginkgo-v2.28.1.
  if (basename(program).replace(/-v?\d[\d.]*$/, '') === name) return rest;
  const [verb] = rest;
  if (basename(program) !== 'go' || (verb !== 'run' && verb !== 'tool')) return undefined;
  const index = rest.findIndex((arg, i) => i > 0 && !arg.startsWith('-'));
  const target = rest[index] ?? '';
  const isTool = packagePath.test(target) || (verb === 'tool' && target === name);
  return isTool ? rest.slice(index + 1) : undefined;
}
