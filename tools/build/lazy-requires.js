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
  return [...code.matchAll(requirePattern)].reduce((result, [line, name, requireCall]) => {
    const remainingCode = result.replace(line, '');
    if (new RegExp(`(?<![\\w$.])${name}(?![\\w$.])`).test(remainingCode)) return result;
    const accessPattern = new RegExp(`(?<![\\w$.])${name}(?=\\.)`, 'g');
    const lazyDeclaration = `let ${name}; const late_${name} = () => ${name} ??= ${requireCall};\n`;
    return lazyDeclaration + remainingCode.replace(accessPattern, `(late_${name}())`);
  }, code);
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
