// Generates a program's help texts in the layout of the v3 etcdctl.
import { etcdctl } from './command-set.js';
import type { CommandSet } from './command-set.js';
import type { Command } from './command-table.js';
import type { Flag } from './flags.js';

/** The etcd version whose commands and flags are implemented here. */
export const version = '3.6.14';

export function globalHelp({ program, about, ...set }: CommandSet = etcdctl): string {
  const rows = Object.entries(set.commands).map(([name, { usage }]) => [name, usage] as const);
  return [
    section('NAME', `\t${program} - ${about}\n`),
    section('USAGE', `\t${program} [flags]\n`),
    section('VERSION', `\t${version}\n`),
    section('COMMANDS', columns(rows, '\t')),
    section('OPTIONS', options([...set.globalFlags, helpOf(program)])),
  ].join('\n');
}

/** Returns the help for a command or a command group. */
export function helpText(name: string, set: CommandSet = etcdctl): string {
  const { program, groups, globalFlags } = set;
  const commands = new Map<string, Command>(Object.entries(set.commands));
  const group = groups[name];
  const {
    words,
    usage,
    more,
    flags = [],
  } = commands.get(name) ?? {
    words: '<subcommand>',
    usage: group ?? '',
    more: undefined,
  };
  const inGroup = [...commands].flatMap(([command, { usage: what }]) => {
    return command.startsWith(`${name} `) ? [[command.slice(name.length + 1), what] as const] : [];
  });
  return [
    section('NAME', `\t${name} - ${usage}\n`),
    section(
      'USAGE',
      `\t${program} ${[name, words, '[flags]'].filter((word) => word !== '').join(' ')}\n`,
    ),
    ...(more === undefined ? [] : [section('DESCRIPTION', `\t${more}\n`)]),
    ...(inGroup.length === 0 ? [] : [section('COMMANDS', columns(inGroup, '\t'))]),
    section('OPTIONS', options([...flags, helpOf(name.split(' ').at(-1) ?? name)])),
    section('GLOBAL OPTIONS', options(globalFlags)),
  ].join('\n');
}

function section(title: string, text: string): string {
  return `${title}:\n${text}`;
}

function helpOf(name: string): Flag {
  const usage = `help for ${name}`;
  return { name: 'help', short: 'h', kind: 'bool', fallback: 'false', usage };
}

function options(flags: readonly Flag[]): string {
  const sorted = [...flags].sort((one, other) => (one.name < other.name ? -1 : 1));
  const rows = sorted.map(({ name, short, kind, fallback, usage }) => {
    const before = short === undefined ? '    ' : `-${short}, `;
    const value =
      kind === 'bool' ? `[=${fallback}]` : `=${kind === 'text' ? `"${fallback}"` : fallback}`;
    return [`${before}--${name}${value}`, usage] as const;
  });
  return columns(rows, '  ');
}

function columns(rows: readonly (readonly [string, string])[], before: string): string {
  const width = Math.max(...rows.map(([left]) => left.length)) + 2;
  return rows.map(([left, right]) => `${before}${left.padEnd(width)}${right}\n`).join('');
}
