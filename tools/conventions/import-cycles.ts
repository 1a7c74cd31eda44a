// Finds import cycles, including those through type imports and `import()`. A file or directory in
// a cycle cannot be understood or moved without the rest of the cycle.
//
// oxlint's `import/no-cycle` misses cycles through `import()` and between directories. dependency-cruiser 17
// misses cycles that involve a subdirectory, and cannot parse TypeScript 7.
import { dirname, join, normalize } from 'node:path';

const importPattern = /(?:^(?:import|export)\s[^;]*?from |\bimport\()'(\.[^']+)\.js'/gm;

type ImportGraph = ReadonlyMap<string, ReadonlySet<string>>;

/** Ignores imports of files outside `files`. */
export function buildImportGraph(
  files: readonly string[],
  read: (path: string) => string,
): ImportGraph {
  const fileSet = new Set(files);
  return new Map(
    files.map((file) => {
      const targets = [...read(file).matchAll(importPattern)].flatMap(([, path = '']) => {
        const target = normalize(join(dirname(file), path));
        return [`${target}.ts`, `${target}.tsx`];
      });
      return [file, new Set(targets.filter((target) => fileSet.has(target)))];
    }),
  );
}

export function toDirectoryGraph(imports: ImportGraph): ImportGraph {
  const graph = new Map<string, Set<string>>();
  for (const [file, targets] of imports) {
    const dir = dirname(file);
    const importedDirs = graph.get(dir) ?? new Set();
    graph.set(dir, importedDirs);
    for (const target of targets) if (dirname(target) !== dir) importedDirs.add(dirname(target));
  }
  return graph;
}

/**
 * Returns the imports between sibling directories, each of which stands for its whole subtree. The files
 * directly in their parent are left out, because they may hold both entry points and shared code.
 */
export function toSubtreeGraph(imports: ImportGraph): ImportGraph {
  const graph = new Map<string, Set<string>>();
  for (const [file, targets] of imports) {
    for (const target of targets) {
      const from = dirname(file).split('/');
      const to = dirname(target).split('/');
      const depth = from.findIndex((name, index) => name !== to[index]);
      if (depth < 0 || depth === to.length) continue;
      const subtree = from.slice(0, depth + 1).join('/');
      const importedSubtree = to.slice(0, depth + 1).join('/');
      graph.set(subtree, (graph.get(subtree) ?? new Set<string>()).add(importedSubtree));
    }
  }
  return graph;
}

/** Returns the cycles in the form "a -> b -> a", one for each import that closes a cycle. */
export function findCycles(imports: ImportGraph): readonly string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const walk = (name: string, stack: readonly string[]): void => {
    const index = stack.indexOf(name);
    if (index >= 0) cycles.push([...stack.slice(index), name].join(' -> '));
    if (index >= 0 || visited.has(name)) return;
    for (const target of imports.get(name) ?? []) walk(target, [...stack, name]);
    visited.add(name);
  };
  for (const name of imports.keys()) walk(name, []);
  return cycles;
}
