// Reads and overrides the settings with which a test suite starts etcd, whether they come from
// flags, `ETCD_*` variables or `--config-file`.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeText, errorMessage, readLimitedSync } from '@corral/kit';
import { YAMLMap, isMap, parseDocument } from 'yaml';
import type { Document } from 'yaml';
import type { Question } from './scripts.js';

const configBytesMax = 1024 * 1024;

export type Changes = Readonly<Record<string, string>>;

export interface Settings {
  get(name: string): string | undefined;
  /**
   * Returns the arguments with `overrides` applied, and the variables to unset because they would
   * conflict. May write a modified config file to `scratchFile`.
   */
  with(
    changes: Changes,
    scratchFile: string,
  ): { words: readonly string[]; unset: readonly string[] };
}

type Start = Pick<Question, 'words' | 'variables' | 'cwd'>;

/** Throws if the config file cannot be read. */
export function settingsOf(start: Start): Settings {
  const flags = ofFlags(start);
  const file = flags.get('config-file');
  if (file === undefined) return flags;
  // With a config file, etcd ignores flags and environment variables.
  const document: Document = parseDocument(readConfig(file, start.cwd), {
    schema: 'yaml-1.1',
    uniqueKeys: false,
  });
  // As in etcd, only the first document counts, and an empty one means all defaults.
  document.errors = document.errors.filter(({ code }) => code !== 'MULTIPLE_DOCS');
  if (document.errors.length === 0 && document.toJS() === null) document.contents = new YAMLMap();
  if (document.errors.length > 0 || !isMap(document.contents)) {
    throw new Error(`${file} is not a YAML mapping`);
  }
  return {
    get(name) {
      const value = document.get(name);
      return typeof value === 'string' && value !== '' ? value : undefined;
    },
    with(changes, scratchFile) {
      if (Object.keys(changes).length === 0) return flags.with({}, scratchFile);
      const copy = document.clone();
      for (const [name, value] of Object.entries(changes)) copy.set(name, value);
      writeFileSync(scratchFile, String(copy), { mode: 0o600 });
      return flags.with({ 'config-file': scratchFile }, scratchFile);
    },
  };
}

function readConfig(file: string, cwd: string): string {
  try {
    return decodeText(readLimitedSync(resolve(cwd, file), configBytesMax)).replaceAll('\r', '\n');
  } catch (cause) {
    throw new Error(`cannot read ${file}: ${errorMessage(cause)}`, { cause });
  }
}

/**
 * Parses flags as Go does: with one or two dashes, and with the value after `=` or in the next
 * argument. The last occurrence wins.
 */
function ofFlags({ words, variables }: Start): Settings {
  const isBare = (word: string | undefined, name: string): boolean =>
    word === `-${name}` || word === `--${name}`;
  const isFlag = (word: string, name: string): boolean => isBare(word.split('=')[0], name);
  return {
    get(name) {
      const at = words.findLastIndex((word) => isFlag(word, name));
      const word = words[at];
      if (word === undefined) return variables[variableOf(name)] || undefined;
      return isBare(word, name) ? words[at + 1] : word.slice(word.indexOf('=') + 1);
    },
    with(changes) {
      const names = Object.keys(changes);
      const kept = words.filter(
        (word, i) => !names.some((name) => isFlag(word, name) || isBare(words[i - 1], name)),
      );
      const added = Object.entries(changes).map(([name, value]) => `--${name}=${value}`);
      return { words: [...added, ...kept], unset: names.map(variableOf) };
    },
  };
}

function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}
