// Packs a user's program into one script, which is deployed like the code from `corral dev`. Each node thus has
// its own copy, which an edit does not change and a rollout can restore.
import type { ReplaceableName, Replacements } from '../plan/cluster-plan.js';
import { lstatSync, readFileSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { optionError } from '../plan/option-error.js';
import { replaceableNames } from '../plan/replacements.js';
import { addHashAndSourceMap } from './code-files.js';
import { launch, notifyWhenReady } from './launcher-main.js';
import type { LaunchOptions } from './launcher-main.js';

const programMebibytesMax = 200;
const nodeScriptPattern = /\.[cm]?[jt]s$/;

/** Packs the file or directory at `path`. Throws ClusterError E_CONFIG. */
export function packReplacement(name: ReplaceableName, path: string) {
  try {
    const options = readProgram(name, path);
    const args = [options, String(notifyWhenReady)].map((value) => JSON.stringify(value));
    const code = `(${String(launch)})(${args.join()});\n`;
    return { ...addHashAndSourceMap(code), modules: options.files.length };
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT';
    throw optionError('replace', `${name}=${path}`, isMissing ? 'not found' : errorMessage(error));
  }
}

/** Throws ClusterError E_CONFIG if one of the programs cannot be packed. */
export function checkReplacements(replace: Replacements = {}): void {
  for (const name of replaceableNames)
    if (replace[name] !== undefined) packReplacement(name, replace[name]);
}

function readProgram(name: ReplaceableName, path: string): LaunchOptions {
  const isDirectory = statSync(path).isDirectory();
  const base = isDirectory ? path : dirname(path);
  const paths = isDirectory ? listFiles(path) : [basename(path)];
  const entry = isDirectory ? paths.find((file) => /^run(\.[cm]?[jt]s)?$/.test(file)) : paths[0];
  if (entry === undefined) throw new Error('a directory needs a program named run or run.mjs');
  const stat = (file: string) => (isDirectory ? lstatSync : statSync)(join(base, file));
  if (paths.reduce((sum, file) => sum + stat(file).size, 0) > programMebibytesMax * 2 ** 20)
    throw new Error(`larger than ${programMebibytesMax} MiB`);
  const files = paths.map((file) => {
    const [source, isLink] = [join(base, file), stat(file).isSymbolicLink()];
    if (!isLink && !stat(file).isFile()) throw new Error(`${file} is not a regular file`);
    return {
      path: file,
      isLink,
      data: isLink ? readlinkSync(source) : readFileSync(source, 'base64'),
    };
  });
  const dir = `/opt/corral-programs/${name}`;
  const isNodeScript = nodeScriptPattern.test(entry);
  return {
    name: basename(path),
    dir,
    files,
    command: [...(isNodeScript ? ['node'] : []), `${dir}/${entry}`],
    interpreter: isNodeScript ? undefined : findInterpreter(readFileSync(join(base, entry))),
    mustRespond: name === 'kv-raft',
  };
}

function listFiles(dir: string): readonly string[] {
  return readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(dir, join(entry.parentPath, entry.name)))
    .filter((path) => !path.split('/').includes('.git'))
    .sort();
}

/** Returns the interpreter of a script, or undefined for a binary. */
function findInterpreter(program: Buffer): string | undefined {
  const [line = ''] = program.toString('latin1', 0, 256).split('\n');
  if (line.startsWith('\x7fELF')) return undefined;
  if (line.startsWith('#!') && line.endsWith('\r'))
    throw new Error('its #! line ends with a carriage return: save it with LF line endings');
  const [, interpreter] = /^#!\s*(?:\S*\/env\s+(?:-\S+\s+|\w+=\S*\s+)*)?(\S+)/.exec(line) ?? [];
  if (interpreter !== undefined) return interpreter;
  throw new Error(
    'expected a Node script (.js, .mjs or .ts), a Linux binary, or a script whose first two bytes are #!',
  );
}
