// Compares the commands, flags, exports and status JSON with a snapshot, so that a review sees each change
// to what users rely on. Run with UPDATE_GOLDENS=1 to regenerate it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from './run-cli.js';

const snapshotPath = join(import.meta.dirname, 'public-surface.txt');
const entryFiles = {
  corral: 'public/index.ts',
  'corral/check': 'public/check.ts',
  'corral/vitest': 'vitest.ts',
};
/** These fields of the status depend on the moment or on the host. */
const unstablePattern = /\.(timings|units|problems|unconfirmed)\b/;

it(
  'has the commands, flags, exports and status fields of the snapshot',
  { timeout: 120_000 },
  async () => {
    const home = createTempHome(onTestFinished);
    const corral = async (...args: readonly string[]): Promise<string> =>
      (await runInProcess(args, { home, terminal: { width: 1_000 } })).stdout;
    onTestFinished(async () => {
      await corral('down', '--all');
    });
    await corral('up', '--runtime=process', '--central=1', '--workers=1');
    await corral('wait', 'ready');
    const status: unknown = JSON.parse(await corral('status', '-o', 'json'));

    const lines = [
      ...(await listCommands(corral, [])),
      ...Object.entries(entryFiles).map(([name, file]) => `import ${name}: ${listExports(file)}`),
      ...[...new Set(listFields(status, 'status'))]
        .filter((line) => !unstablePattern.test(line))
        .sort(),
    ];

    const text = `${lines.join('\n')}\n`;
    if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(snapshotPath, text);
    expect(text).toBe(readFileSync(snapshotPath, 'utf8'));
  },
);

/** Returns a line with the flags for the command `path` and for each of its subcommands. */
async function listCommands(
  corral: (...args: readonly string[]) => Promise<string>,
  path: readonly string[],
): Promise<readonly string[]> {
  const help = await corral(...path, '--help');
  const flags =
    help
      .match(/^ {2}-.*?(?= {2}|$)/gm)
      ?.join()
      .match(/(?<![\w-])--?[a-z][\w-]*/g) ?? [];
  const sections = help.match(/^Commands\b.*:\n( .*\n)*/gm)?.join('') ?? '';
  const lines = [
    `${['corral', ...path].join(' ')}: ${[...new Set(flags)].sort().join(' ')}`.trim(),
  ];
  for (const name of sections.match(/(?<=^ {2})[a-z][\w-]*/gm)?.sort() ?? [])
    if (name !== 'help') lines.push(...(await listCommands(corral, [...path, name])));
  return lines;
}

function listExports(file: string): string {
  const source = readFileSync(join(import.meta.dirname, '../../harness/cluster/src', file), 'utf8');
  return [...source.matchAll(/^export (?:const (\w+)|(?:type )?\{([^}]*)\})/gm)]
    .flatMap(([, name, list = '']) => name ?? list.match(/\w+/g) ?? [])
    .sort()
    .join(' ');
}

function listFields(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value) && value.length > 0)
    return value.flatMap((item) => listFields(item, `${path}[]`));
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [path];
  return Object.entries(value).flatMap(([key, item]) => listFields(item, `${path}.${key}`));
}
