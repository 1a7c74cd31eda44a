// Generates the help texts from the command table, in fleetctl's layout.
import { formatHelpColumns } from '@corral/kit';
import { commands, globalFlags } from './command-table.js';
import type { Command, Flag } from './command-table.js';

export function globalHelp(version: string): string {
  const rows = Object.entries(commands).map(([name, { summary }]) => [name, summary] as const);
  return (
    'NAME:\n\tfleetctl - control the units of a cluster\n\n' +
    'USAGE:\n\tfleetctl [flags] COMMAND [flags] [words]\n\n' +
    `VERSION:\n\t${version}\n\n` +
    `COMMANDS:\n${formatHelpColumns('\t', rows)}\n` +
    `OPTIONS, which can also be set with environment variables such as FLEETCTL_ENDPOINT:\n${flagLines(globalFlags)}`
  );
}

export function commandHelp(name: string, command: Command): string {
  const { summary, argsUsage, description, flags } = command;
  const descriptionText = description === undefined ? '' : `\n${indent(description)}`;
  const line = ['fleetctl', name, flags.length === 0 ? '' : '[flags]', argsUsage];
  const options = flags.length === 0 ? '' : `OPTIONS:\n${flagLines(flags)}\n`;
  return (
    `NAME:\n\t${name} - ${summary}\n\n` +
    `USAGE:\n\t${line.filter((part) => part !== '').join(' ')}\n${descriptionText}\n` +
    `${options}Options for all commands: fleetctl --help\n`
  );
}

function flagLines(flags: readonly Flag[]): string {
  const rows = flags.map(({ name, short, value, defaultValue, usage }) => {
    const shortForm = short === undefined ? '    ' : `-${short}, `;
    const placeholders = { text: ' TEXT', number: ' N' };
    const signature = `${shortForm}--${name}${value === undefined ? '' : placeholders[value]}`;
    return [
      signature,
      defaultValue === undefined ? usage : `${usage} (default ${defaultValue})`,
    ] as const;
  });
  return formatHelpColumns('  ', rows);
}

function indent(text: string): string {
  return text
    .split('\n')
    .map((line) => `\t${line}\n`)
    .join('');
}
