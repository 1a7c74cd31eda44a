// Finds import cycles, including those through type imports and `import()`. A file or directory in
// a cycle cannot be understood or moved without the rest of the cycle.
import { dirname, join, normalize } from 'node:path';

const importPattern = /(?:^(?:import|export)\s[^;]*?from |\bimport\()'(\.[^']+)\.js'/gm;

type Imports = ReadonlyMap<string, ReadonlySet<string>>;

/** Maps each of `files` to the files that it imports. Imports of files outside `files` are ignored. */
export function importsOf(files: readonly string[], read: (path: string) => string): Imports {
  const known = new Set(files);
  return new Map(
    files.map((file) => {
      const targets = [...read(file).matchAll(importPattern)].flatMap(([, path = '']) => {
        const target = normalize(join(dirname(file), path));
        return [`${target}.ts`, `${target}.tsx`];
      });
      return [file, new Set(targets.filter((target) => known.has(target)))];
    }),
  );
}

/** Collapses a graph of imports between files into a graph of imports between their directories. */
export function folderImports(imports: Imports): Imports {
  const folders = new Map<string, Set<string>>();
  for (const [file, targets] of imports) {
    const from = dirname(file);
    const others = folders.get(from) ?? new Set();
    folders.set(from, others);
    for (const target of targets) if (dirname(target) !== from) others.add(dirname(target));
  }
  return folders;
}

/** Returns the cycles in the form "a -> b -> a", one for each import that closes a cycle. */
export function circles(imports: Imports): readonly string[] {
  const found: string[] = [];
  const done = new Set<string>();
  const walk = (name: string, way: readonly string[]): void => {
    const at = way.indexOf(name);
    if (at >= 0) found.push([...way.slice(at), name].join(' -> '));
    if (at >= 0 || done.has(name)) return;
    for (const target of imports.get(name) ?? []) walk(target, [...way, name]);
    done.add(name);
  };
  for (const name of imports.keys()) walk(name, []);
  return found;
}
