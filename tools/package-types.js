// Collects the type declarations for the published package. It copies the files that the entry
// points reach, and replaces `@corral/*` imports with relative paths, because users do not have
// those packages.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** Imports that resolve in the user's project and stay unchanged. Node's types come from @types/node. */
const known = /^(node:|vitest$)/;

/** Copies the declaration files that `entries` reach from `packages` to `out`, as `PACKAGE/FILE.d.ts`. */
export function collectTypes(entries, { packages, out }) {
  const pending = entries.map((path) => join(packages, path.replace(/\.js$/, '.d.ts')));
  const done = new Set();
  for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
    if (done.has(file)) continue;
    done.add(file);
    const text = readFileSync(file, 'utf8').replace(
      /(\bfrom |\bimport\(|^import )(['"])([^'"]+)\2/gm,
      (whole, before, quote, name) => {
        if (known.test(name)) return whole;
        const found = declarationOf(name, file, packages);
        pending.push(found);
        const path = relative(dirname(placeOf(file)), placeOf(found)).replace(/\.d\.ts$/, '.js');
        return `${before}${quote}${path.startsWith('.') ? path : `./${path}`}${quote}`;
      },
    );
    mkdirSync(dirname(placeOf(file)), { recursive: true });
    writeFileSync(placeOf(file), text.replace(/^\/\/# sourceMappingURL=.*$/m, ''));
  }

  function placeOf(file) {
    return join(out, relative(packages, file).replace('/dist/', '/'));
  }
}

function declarationOf(name, from, packages) {
  if (name.startsWith('.')) return join(dirname(from), name.replace(/\.js$/, '.d.ts'));
  const [, folder, below = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(name) ?? [];
  if (folder === undefined)
    throw new Error(`${from}: imports types from ${name}, which users of the package do not have`);
  const { exports } = JSON.parse(readFileSync(join(packages, folder, 'package.json'), 'utf8'));
  return join(packages, folder, exports[`.${below}`].types);
}
