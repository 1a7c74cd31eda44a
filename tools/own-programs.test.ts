// Checks that the package.json files, the bins and the Dockerfile match the `builtinPrograms`
// table. They cannot be derived from the table, because npm and Docker read them as static files.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { componentImages, builtinPrograms } from '@corral/kit';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '..');

function binsOf(folder: string): Readonly<Record<string, string>> {
  const manifest = readFileSync(join(root, folder, 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { readonly bin?: Readonly<Record<string, string>> }).bin ?? {};
}

it('the bins, entry files and Dockerfile stages match the table of built-in programs', () => {
  const problems: string[] = [];
  const compare = (folder: string, wanted: ReadonlyMap<string, string>): void => {
    const bins = binsOf(folder);
    const place = join(folder, 'package.json');
    for (const [name, file] of wanted) {
      if (bins[name] !== file)
        problems.push(`${place} is missing this "bin" entry: "${name}": "${file}"`);
    }
    for (const name of Object.keys(bins)) {
      if (!wanted.has(name))
        problems.push(`${place} has a "bin" entry that is not in the table: ${name}`);
    }
  };
  const commands = builtinPrograms.filter(({ place }) =>
    ['everywhere', 'installation'].includes(place),
  );
  const laidOut = ['corral', ...commands.map(({ name }) => name)];
  compare('', new Map(laidOut.map((name) => [name, `dist/bin/${name}`])));
  for (const home of new Set(builtinPrograms.map((own) => own.package))) {
    const own = commands.filter((one) => one.package === home);
    compare(`packages/${home}`, new Map(own.map(({ name }) => [name, `bin/${name}.js`])));
  }
  for (const { name, package: home, main } of builtinPrograms) {
    for (const path of [`packages/${home}/bin/${name}.js`, `packages/${home}/src/${main}.ts`]) {
      if (!existsSync(join(root, path)))
        problems.push(`${path} is missing for the program ${name}`);
    }
  }
  const dockerfile = readFileSync(join(root, 'docker/Dockerfile'), 'utf8');
  for (const image of componentImages) {
    if (!dockerfile.includes(` AS ${image}\n`)) {
      problems.push(`docker/Dockerfile has no stage for the image ${image}`);
    }
  }

  expect(problems).toEqual([]);
});
