// Reads the scripts and Makefiles that a command may run. It only approximates their meaning, which is enough to find
// the reports that they name.
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { splitText } from './command-outputs.js';
import type { Command } from './command-outputs.js';
import { tryStat } from './file-stats.js';

const scriptBytesMax = 256 * 1024;
const scriptsMax = 100;
/**
 * The maximum length of a variable's value. Without a limit, variables that refer to each other could grow
 * exponentially.
 */
const valueLengthMax = 1_000;
const recipeFiles: readonly (readonly [tool: RegExp, names: readonly string[]])[] = [
  [/^g?make$/, ['GNUmakefile', 'makefile', 'Makefile']],
  [/^just$/, ['justfile', 'Justfile', '.justfile']],
  [/^(go-)?task$/, ['Taskfile.yml', 'Taskfile.yaml']],
];
const scriptName = /(\.(sh|bash|mk)|^(GNU)?makefile(\..+)?|justfile|^Taskfile\.ya?ml)$/i;
const shellShebang = /^#!.*\b(ba|da|k|z)?sh\b/;
const definition = /^\s*(?:export\s+)?(\w+)\s*[:?]?=\s*(["']?)(.*)\2\s*$/;
const reference = /\$(?:\((\w+)\)|\{(\w+)\}|(\w+))/g;

/**
 * Reads the scripts that the command names, and recursively the scripts that they name. Returns each of their
 * lines as a separate command.
 */
export function listScriptLines(command: Command): readonly Command[] {
  const commands = [command];
  const visited = new Set<string>();
  for (const { words, cwd, env } of commands) {
    for (const script of listScriptPaths(words.flatMap(splitText), cwd)) {
      const text = visited.has(script.path) ? undefined : readScript(script.path);
      if (text === undefined || visited.size >= scriptsMax) continue;
      visited.add(script.path);
      for (const line of splitLines(text, { ...env, PWD: script.cwd, CURDIR: script.cwd })) {
        const [, dir = '.'] = /\bcd +["']?([^\s;&"']+)/.exec(line) ?? [];
        commands.push({ words: ['sh', '-c', line], cwd: resolve(script.cwd, dir), env });
      }
    }
  }
  return commands.slice(1);
}

function listScriptPaths(
  words: readonly string[],
  cwd: string,
): readonly { readonly path: string; readonly cwd: string }[] {
  return words.flatMap((word, i) => {
    const [, names] = recipeFiles.find(([tool]) => tool.test(basename(word))) ?? [];
    if (names === undefined) return { path: resolve(cwd, word), cwd };
    const dir = resolve(cwd, words.find((_, j) => j > i && words[j - 1] === '-C') ?? '.');
    return names.map((name) => ({ path: resolve(dir, name), cwd: dir }));
  });
}

function readScript(path: string): string | undefined {
  const stats = tryStat(path);
  if (stats?.isFile() !== true || stats.size > scriptBytesMax) return undefined;
  const text = tryOrUndefined(() => readFileSync(path, 'utf8'));
  return scriptName.test(basename(path)) || shellShebang.test(text ?? '') ? text : undefined;
}

/** Joins continued lines, drops comments, and substitutes the variables whose values are known. */
function splitLines(text: string, env: Command['env']): readonly string[] {
  const variables = new Map(Object.entries(env));
  const substitute = (match: string, ...names: (string | undefined)[]): string =>
    variables.get(names[0] ?? names[1] ?? names[2] ?? '') ?? match;
  const lines = text.replaceAll('\\\n', ' ').split('\n');
  return lines.flatMap((rawLine) => {
    if (/^\s*(#|$)/.test(rawLine)) return [];
    const line = rawLine.replace(/^\s*[@+-]+/, '').replace(reference, substitute);
    const [, name, , value = ''] = definition.exec(line) ?? [];
    const isOverridden = name !== undefined && line.includes('?=') && variables.has(name);
    if (name !== undefined && !isOverridden) variables.set(name, value.slice(0, valueLengthMax));
    return line;
  });
}
