// Reads and overrides the settings with which a test suite starts etcd, whether they come from
// flags, `ETCD_*` variables or `--config-file`.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeText, errorMessage, readLimitedSync } from '@corral/kit';
import { YAMLMap, isMap, parseDocument } from 'yaml';
import type { Document } from 'yaml';
import type { ShimRequest } from './scripts.js';

const configBytesMax = 1024 * 1024;

export type SettingOverrides = Readonly<Record<string, string>>;

export interface Settings {
  get(name: string): string | undefined;
  /**
   * Returns the arguments with `overrides` applied, and the variables to unset because they would
   * conflict. May write a modified config file to `scratchFile`.
   */
  with(
    overrides: SettingOverrides,
    scratchFile: string,
  ): { args: readonly string[]; unset: readonly string[] };
}

type EtcdInvocation = Pick<ShimRequest, 'args' | 'variables' | 'cwd'>;

/**
 * Reads etcd's settings from its config file, or else from its flags and variables. Throws if the config file
 * cannot be read.
 */
export function readEtcdSettings(invocation: EtcdInvocation): Settings {
  const flags = readFlagSettings(invocation);
  const file = flags.get('config-file');
  if (file === undefined) return flags;
  // With a config file, etcd ignores flags and environment variables.
  const document: Document = parseDocument(readConfig(file, invocation.cwd), {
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
    with(overrides, scratchFile) {
      if (Object.keys(overrides).length === 0) return flags.with({}, scratchFile);
      const copy = document.clone();
      for (const [name, value] of Object.entries(overrides)) copy.set(name, value);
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
function readFlagSettings({ args, variables }: EtcdInvocation): Settings {
  const isBareFlag = (arg: string | undefined, name: string): boolean =>
    arg === `-${name}` || arg === `--${name}`;
  const isFlag = (arg: string, name: string): boolean => isBareFlag(arg.split('=')[0], name);
  return {
    get(name) {
      const index = args.findLastIndex((arg) => isFlag(arg, name));
      const arg = args[index];
      if (arg === undefined) return variables[toVariableName(name)] || undefined;
      return isBareFlag(arg, name) ? args[index + 1] : arg.slice(arg.indexOf('=') + 1);
    },
    with(overrides) {
      const names = Object.keys(overrides);
      const remaining = args.filter(
        (arg, i) => !names.some((name) => isFlag(arg, name) || isBareFlag(args[i - 1], name)),
      );
      const added = Object.entries(overrides).map(([name, value]) => `--${name}=${value}`);
      return { args: [...added, ...remaining], unset: names.map(toVariableName) };
    },
  };
}

function toVariableName(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}
