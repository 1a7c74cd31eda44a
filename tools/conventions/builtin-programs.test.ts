// Checks that the package.json files, the bins and the Dockerfile match the `builtinPrograms`
// table. They cannot be derived from the table, because npm and Docker read them as static files.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { componentImages, builtinPrograms } from '@corral/kit';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');

function readBins(dir: string): Readonly<Record<string, string>> {
  const manifest = readFileSync(join(root, dir, 'package.json'), 'utf8');
  return (JSON.parse(manifest) as { readonly bin?: Readonly<Record<string, string>> }).bin ?? {};
}

it('the bins, entry files and Dockerfile stages match the table of built-in programs', () => {
  const problems: string[] = [];
  const checkBins = (dir: string, expectedBins: ReadonlyMap<string, string>): void => {
    const bins = readBins(dir);
    const manifestPath = join(dir, 'package.json');
    for (const [name, file] of expectedBins) {
      if (bins[name] !== file)
        problems.push(`${manifestPath} is missing this "bin" entry: "${name}": "${file}"`);
    }
    for (const name of Object.keys(bins)) {
      if (!expectedBins.has(name))
        problems.push(`${manifestPath} has a "bin" entry that is not in the table: ${name}`);
    }
  };
  const commands = builtinPrograms.filter(({ place }) =>
    ['everywhere', 'installation'].includes(place),
  );
  const packagedCommands = ['corral', ...commands.map(({ name }) => name)];
  checkBins('', new Map(packagedCommands.map((name) => [name, `dist/bin/${name}`])));
  for (const packageName of new Set(builtinPrograms.map((program) => program.package))) {
    const packageCommands = commands.filter((command) => command.package === packageName);
    checkBins(
      `packages/${packageName}`,
      new Map(packageCommands.map(({ name }) => [name, `bin/${name}.js`])),
    );
  }
  for (const { name, package: packageName, main } of builtinPrograms) {
    for (const path of [
      `packages/${packageName}/bin/${name}.js`,
      `packages/${packageName}/src/${main}.ts`,
    ]) {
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
