// Generates the help texts from the command table, in fleetctl's layout.
import { helpColumns } from '@corral/kit';
import { commands, globalFlags } from './command-table.js';
import type { Command, Flag } from './command-table.js';

export function globalHelp(version: string): string {
  const rows = Object.entries(commands).map(([name, { summary }]) => [name, summary] as const);
  return (
    'NAME:\n\tfleetctl - control the units of a cluster\n\n' +
    'USAGE:\n\tfleetctl [flags] COMMAND [flags] [words]\n\n' +
    `VERSION:\n\t${version}\n\n` +
    `COMMANDS:\n${helpColumns('\t', rows)}\n` +
    `OPTIONS, which can also be set with environment variables such as FLEETCTL_ENDPOINT:\n${flagLines(globalFlags)}`
  );
}

export function commandHelp(name: string, command: Command): string {
  const { summary, words, description, flags } = command;
  const told = description === undefined ? '' : `\n${indented(description)}`;
  const line = ['fleetctl', name, flags.length === 0 ? '' : '[flags]', words];
  const options = flags.length === 0 ? '' : `OPTIONS:\n${flagLines(flags)}\n`;
  return (
    `NAME:\n\t${name} - ${summary}\n\n` +
    `USAGE:\n\t${line.filter((part) => part !== '').join(' ')}\n${told}\n` +
    `${options}Options for all commands: fleetctl --help\n`
  );
}

function flagLines(flags: readonly Flag[]): string {
  const rows = flags.map(({ name, short, value, fallback, usage }) => {
    const first = short === undefined ? '    ' : `-${short}, `;
    const kinds = { text: ' TEXT', number: ' N' };
    const named = `${first}--${name}${value === undefined ? '' : kinds[value]}`;
    return [named, fallback === undefined ? usage : `${usage} (default ${fallback})`] as const;
  });
  return helpColumns('  ', rows);
}

function indented(text: string): string {
  return text
    .split('\n')
    .map((line) => `\t${line}\n`)
    .join('');
}
