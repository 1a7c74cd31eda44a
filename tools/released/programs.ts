// Lists the commands and flags of Corral's programs by parsing their help output.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { listInstalledPackages } from './packages.js';

/** Maps a command, such as "corral check run", to its flags. */
export type FlagsByCommand = Readonly<Record<string, readonly string[]>>;

/**
 * Hidden commands appear in no help text, so each of `releasedCommands` that is not found is tried
 * directly with `--help`.
 */
export async function listCommandFlags(
  root: string,
  releasedCommands: readonly string[] = [],
): Promise<FlagsByCommand> {
  const bins = listInstalledPackages(root)
    .filter(({ importName, manifest }) => importName === manifest.name)
    .flatMap(({ dir, manifest }) =>
      Object.entries(manifest.bin ?? {}).map(([name, path]) => ({ name, path: join(dir, path) })),
    );
  const flagsByCommand = new Map<string, readonly string[]>();
  for (const { name, path } of bins.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    let commands: readonly (readonly string[])[] = [[]];
    let helpTexts = [await captureOutput(path, ['--help'])];
    while (commands.length > 0) {
      const subcommands = commands.flatMap((args, i) => {
        const help = helpTexts[i] ?? '';
        flagsByCommand.set([name, ...args].join(' '), parseFlags(help, name));
        return args.at(-1) === 'help'
          ? []
          : parseSubcommands(help).map((subcommand) => [...args, subcommand]);
      });
      commands = subcommands.filter((args) => !flagsByCommand.has([name, ...args].join(' ')));
      helpTexts = commands.length === 0 ? [] : await readHelpTexts(root, name, commands);
    }
    const unlistedCommands = releasedCommands.filter(
      (command) => command.startsWith(`${name} `) && !flagsByCommand.has(command),
    );
    if (unlistedCommands.length === 0) continue;
    const args = unlistedCommands.map((command) => command.split(' ').slice(1));
    for (const [i, help] of (await readHelpTexts(root, name, args)).entries()) {
      const command = unlistedCommands[i] ?? '';
      if (help.includes(`Usage: ${command} `)) flagsByCommand.set(command, parseFlags(help, name));
    }
  }
  return Object.fromEntries(flagsByCommand);
}

async function readHelpTexts(
  root: string,
  name: string,
  commands: readonly (readonly string[])[],
): Promise<string[]> {
  const tool = join(import.meta.dirname, 'print-help.js');
  const text = await captureOutput(process.execPath, [tool, root, name, JSON.stringify(commands)]);
  return JSON.parse(text) as string[];
}

/** Returns stdout and stderr, whatever the exit code. */
function captureOutput(path: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const env = { ...process.env, COLUMNS: '200', NO_COLOR: '1' };
    execFile(path, [...args], { env, maxBuffer: 2 ** 26 }, (_error, stdout, stderr) => {
      resolve(`${stdout}\n${stderr}`);
    });
  });
}

/** Reads only the first column, to ignore flags that the descriptions mention. */
function parseFlags(help: string, program: string): readonly string[] {
  const flags = help.split('\n').flatMap((line) => {
    // A line that is indented further continues the description of the previous flag.
    const [firstColumn = ''] = /^\s{0,8}\S/.test(line) ? line.trim().split(/\s{2,}|\t/) : [];
    if (!firstColumn.startsWith('-') && !firstColumn.startsWith(`${program} `)) return [];
    return firstColumn.match(/(?<![\w-])--?[a-z][\w-]*/gi) ?? [];
  });
  return [...new Set(flags)].sort();
}

function parseSubcommands(help: string): readonly string[] {
  const sections = help.match(/^commands(?: (?:to|for) .*)?:\n(?:[ \t]+.*\n|\n)*/gim) ?? [];
  return sections
    .join('')
    .split('\n')
    .flatMap((line) => /^(?: {2,3}|\t)([a-z][\w-]*)/.exec(line)?.[1] ?? []);
}
