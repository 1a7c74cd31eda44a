// Lists the commands and flags of Corral's programs by parsing their help output.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';

/** Maps a command, such as "corral check run", to its flags. */
export type Programs = Readonly<Record<string, readonly string[]>>;

/**
 * Lists the commands and flags of the programs built in `root`. Also probes the `releasedCommands`
 * that no help text lists, because they may be hidden.
 */
export async function listPrograms(root: string, known: readonly string[] = []): Promise<Programs> {
  const bins = packageNames(root).flatMap((folder) => {
    const place = join(root, 'packages', folder);
    const text = readFileSync(join(place, 'package.json'), 'utf8');
    const { bin = {} } = JSON.parse(text) as { readonly bin?: Record<string, string> };
    return Object.entries(bin).map(([name, path]) => ({ name, path: join(place, path) }));
  });
  const found = new Map<string, readonly string[]>();
  for (const { name, path } of bins.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    let commands: readonly (readonly string[])[] = [[]];
    let helps = [await output(path, ['--help'])];
    while (commands.length > 0) {
      const below = commands.flatMap((words, i) => {
        const help = helps[i] ?? '';
        found.set([name, ...words].join(' '), flagsIn(help, name));
        return words.at(-1) === 'help' ? [] : commandsIn(help).map((one) => [...words, one]);
      });
      commands = below.filter((words) => !found.has([name, ...words].join(' ')));
      helps = commands.length === 0 ? [] : await helpsOf(root, name, commands);
    }
    const hidden = known.filter((one) => one.startsWith(`${name} `) && !found.has(one));
    if (hidden.length === 0) continue;
    const words = hidden.map((one) => one.split(' ').slice(1));
    for (const [i, help] of (await helpsOf(root, name, words)).entries()) {
      const command = hidden[i] ?? '';
      if (help.includes(`Usage: ${command} `)) found.set(command, flagsIn(help, name));
    }
  }
  return Object.fromEntries(found);
}

async function helpsOf(
  root: string,
  name: string,
  commands: readonly (readonly string[])[],
): Promise<string[]> {
  const tool = join(import.meta.dirname, 'print-help.js');
  const text = await output(process.execPath, [tool, root, name, JSON.stringify(commands)]);
  return JSON.parse(text) as string[];
}

/** Runs a program and returns its stdout and stderr, whatever its exit code. */
function output(path: string, words: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const env = { ...process.env, COLUMNS: '200', NO_COLOR: '1' };
    execFile(path, [...words], { env, maxBuffer: 2 ** 26 }, (_error, stdout, stderr) => {
      resolve(`${stdout}\n${stderr}`);
    });
  });
}

/** Extracts the flags from the first column of a help text, and ignores flags that the descriptions mention. */
function flagsIn(help: string, program: string): readonly string[] {
  const flags = help.split('\n').flatMap((line) => {
    // A line that is indented further continues the description of the previous flag.
    const [first = ''] = /^\s{0,8}\S/.test(line) ? line.trim().split(/\s{2,}|\t/) : [];
    if (!first.startsWith('-') && !first.startsWith(`${program} `)) return [];
    return first.match(/(?<![\w-])--?[a-z][\w-]*/gi) ?? [];
  });
  return [...new Set(flags)].sort();
}

function commandsIn(help: string): readonly string[] {
  const [, list = ''] = /^commands:\n((?:[ \t]+.*\n|\n)*)/im.exec(help) ?? [];
  return list.split('\n').flatMap((line) => /^(?: {2,3}|\t)([a-z][\w-]*)/.exec(line)?.[1] ?? []);
}
