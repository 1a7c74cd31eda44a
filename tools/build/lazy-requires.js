// Speeds up programs that usually run without TLS, HTTP or child processes. On Node 20, it saves 17% of
// the CPU time of `etcdctl --version`, and 13% of that of `coreos-cloudinit -validate` with a small file.

/**
 * Rewrites a CommonJS bundle so that each required module loads on first use instead of at startup. A
 * module still loads at startup if the code does anything with it other than access its properties.
 *
 * @param {string} code
 */
export function makeRequiresLazy(code) {
  const requirePattern = /^(?:let|var) (\w+) = (require\("[^"]+"\)|require_\w+\(\));\n/gm;
  const declarations = [...code.matchAll(requirePattern)];
  if (declarations.length === 0) return code;
  // Each pass handles all names together, because a bundle has several megabytes.
  /** @param {readonly RegExpExecArray[]} matches @param {string} lookahead */
  const toNamePattern = (matches, lookahead) =>
    new RegExp(`(?<![\\w$.])(?:${matches.map(([, name]) => name).join('|')})${lookahead}`, 'g');
  const eagerNames = new Set(
    code.replace(requirePattern, '').match(toNamePattern(declarations, '(?![\\w$.])')),
  );
  const lazy = declarations.filter(([, name = '']) => !eagerNames.has(name));
  if (lazy.length === 0) return code;
  const loaders = lazy.map(
    ([, name, requireCall]) =>
      `let ${name}; const late_${name} = () => ${name} ??= ${requireCall};\n`,
  );
  const body = code
    .replace(requirePattern, (line, /** @type {string} */ name) =>
      eagerNames.has(name) ? line : '',
    )
    .replace(toNamePattern(lazy, '(?=\\.)'), '(late_$&())');
  return loaders.toReversed().join('') + body;
}

/**
 * Rewrites an ES module bundle so that it gets Node's modules without `import`. An import reads every
 * export, including those that load on first use. For node:http, that is Node's whole `fetch` client.
 *
 * @param {string} code
 */
export function replaceBuiltinImports(code) {
  return code.replace(
    /^import (\{[\w$, ]+\}) from ("node:[\w/]+");$/gm,
    (_, /** @type {string} */ names, /** @type {string} */ id) =>
      `const ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${id});`,
  );
}
